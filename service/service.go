package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/status/web"
	"github.com/tenure-go/tenure/store"
)

// Options are the settings of a [Service]. The zero value works.
type Options struct {
	// Member holds the settings for [tenure.Join]. History is always on. RefusalLimit defaults to one minute; if it is negative, a replica
	// that the store refuses keeps retrying forever. A new member or campaign counts as healthy until its check has failed for
	// Options.HealthGrace.
	Member tenure.Options
	// Lead holds the settings for [tenure.Member.Lead].
	Lead tenure.LeadOptions
	// Metrics, if not nil, receives the member's trace events, its terms, and leader changes. A Trace set in Member is still called too.
	Metrics Metrics
}

// Metrics records what happens to a service. [github.com/tenure-go/tenure/promtrace.Metrics]
// implements it.
type Metrics interface {
	// Trace returns the trace for the member.
	Trace() *tenure.Trace
	// TrackTerm is called before the work of each term.
	TrackTerm(election string, t tenure.Term)
	// Observe reads the events of [tenure.View.Observe] until they end, and returns their error.
	Observe(election string, events iter.Seq2[tenure.Event, error]) error
}

// Service is one replica in one election. All methods are safe for concurrent use.
type Service struct {
	st       store.Store
	election string
	opts     Options
	state    *web.Member
	handler  http.Handler
	ran      atomic.Bool
}

// New returns a replica for an election over st. It sends no request and starts no goroutine, and
// [Service.Run] reports invalid options. The caller closes st after Run has returned. New panics if
// st is nil.
func New(st store.Store, election string, opts Options) *Service {
	if st == nil {
		panic("service: nil store; open one first")
	}
	if opts.Metrics == nil {
		opts.Metrics = noMetrics{}
	}
	// Fill in the defaults here, because the HTTP pages show the ID and the TTL before the member has joined.
	opts.Member.ID = cmp.Or(opts.Member.ID, tenure.NewID())
	opts.Member.TTL = cmp.Or(opts.Member.TTL, max(tenure.DefaultTTL, st.Capabilities().MinTTL))
	opts.Member.RefusalLimit = cmp.Or(opts.Member.RefusalLimit, defaultRefusalLimit)
	opts.Member.History = true
	state := web.NewMember(st, election, opts.Member)
	opts.Member.Trace = tenure.MultiTrace(state.Trace(), opts.Metrics.Trace(), opts.Member.Trace)
	s := &Service{st: st, election: election, opts: opts, state: state}
	s.handler = web.Handler(s.pages(), true)
	return s
}

// pages returns the member's HTTP pages, changed to report healthy until Run is called. A program may serve the handler during a long
// startup, and shouldn't fail its health check then.
func (s *Service) pages() web.Pages {
	pages := s.state.Pages()
	healthy := pages.Healthy
	pages.Healthy = func() error {
		if !s.ran.Load() {
			return nil
		}
		return healthy()
	}
	return pages
}

// Handler returns the routes of "tenure run --listen", except for the metrics:
//
//	/                             a page for browsers, with all elections of the store
//	/leader/NAME                  200 while the work runs here in a term that is held, else 503
//	/livez                        200, even while the store is unreachable
//	/healthz                      503 if Run has not reached the store, or the member has lost its session, has ended,
//	                              or a dead leader's transaction blocks it
//	/readyz                       the same, and also 503 until the member has joined
//	/v1/member                    this member
//	/v1/elections                 all elections
//	/v1/elections/NAME            one election
//	/v1/elections/NAME/leader     its leader, or 404
//	/v1/elections/NAME/history    its last terms
//	/v1/jobs                      all jobs of package once
//
// Below a prefix, mount it with [http.StripPrefix]:
//
//	mux.Handle("/tenure/", http.StripPrefix("/tenure", svc.Handler()))
//
// The handler changes nothing, but it checks neither credentials nor the Host header. Every client
// that reaches it sees all elections, members and endpoints of the store. If your service is
// public, give the handler a server of its own.
func (s *Service) Handler() http.Handler { return s.handler }

// Member returns the member, or nil until [Service.Run] has joined. It is never nil inside the work function. Run closes the member.
//
// Work that runs on every replica, such as shard.Run, need not wait for this member. Give that work its own member, with a different ID:
//
//	err := store.Await(ctx, func(ctx context.Context) error {
//		m, err := tenure.Join(ctx, st, tenure.Options{})
//		if err != nil {
//			return err
//		}
//		defer m.Close()
//		return shard.Run(ctx, m, "orders", shard.Options{Count: 64}, consume)
//	}, func(err error) { slog.Warn("the store is unreachable", "error", err) })
func (s *Service) Member() *tenure.Member { return s.state.Joined() }

// Run starts the servers, joins, and calls work in each term, as [tenure.Member.Lead] does. Then it
// closes the member, and shuts the servers down. Call it once.
//
// Cancel ctx to stop the replica. Run then returns nil, whether the replica was joining, waiting or leading, and even if work returns its
// context's error or cause. Any other error from work is returned. If work returns by itself, Run returns too, with the result of work.
//
// Run waits for an unreachable store, even at startup. If the store refuses the replica, for example after a password change, Run returns
// [tenure.ErrRefused]. Run logs a warning while it waits, and if the endpoint is one that other hosts cannot reach, such as ":8001".
//
// Each server listens on its Addr, with TLS if it has a TLSConfig. The ports are open before the
// member joins, so a replica that cannot listen never leads. If a server ends early, the replica
// hands over, and Run returns the server's error. After the hand-over, open requests have five
// seconds to end, and then lose their connections.
//
// Other errors: those of [tenure.Join], [tenure.Member.Lead] and [tenure.Member.Close].
func (s *Service) Run(ctx context.Context, work func(context.Context, tenure.Term) error, servers ...*http.Server) error {
	if work == nil {
		return s.fail(fmt.Errorf("%w: nil function; pass the function to call while this replica leads", tenure.ErrInvalid))
	}
	if s.ran.Swap(true) {
		return s.fail(fmt.Errorf("%w: Run was already called; create another Service with New", tenure.ErrInvalid))
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	shutDown, err := serve(servers, cancel)
	if err != nil {
		return s.fail(err)
	}
	stopObserving := s.observe(ctx)
	defer stopObserving()
	err = s.lead(ctx, work)
	if serverErr := shutDown(); serverErr != nil {
		return errors.Join(s.fail(serverErr), err)
	}
	return err
}

// lead runs the member from Join to Close.
func (s *Service) lead(ctx context.Context, work func(context.Context, tenure.Term) error) error {
	m, err := s.join(ctx)
	if err != nil {
		if stopped(ctx, err) {
			return nil
		}
		return err
	}
	s.state.SetJoined(m)
	err = m.Lead(ctx, s.election, func(ctx context.Context, t tenure.Term) error {
		s.opts.Metrics.TrackTerm(s.election, t)
		defer s.state.Works(t)()
		defer memberapi.SessionOf(t).Runs(work)()
		return work(ctx, t)
	}, s.opts.Lead)
	if onlyStopped(ctx, err) {
		err = nil
	}
	if closeErr := m.Close(); closeErr != nil {
		return errors.Join(err, closeErr)
	}
	return err
}

// observe follows the leader until the returned function is called. It keeps running after ctx ends, so that the HTTP pages show the new
// leader while the servers shut down.
func (s *Service) observe(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var live sync.WaitGroup
	live.Go(func() {
		s.state.Observe(ctx, s.opts.Metrics.Observe, func(err error, pause time.Duration) {
			warn.Logger(s.opts.Member.Logger).Warn("cannot follow the leader", "election", s.election, "error", err, "pause", pause)
		})
	})
	return func() {
		cancel()
		live.Wait()
	}
}

func (s *Service) fail(err error) error {
	return &tenure.Error{Op: "run", Election: s.election, Err: err}
}

// noMetrics records nothing. It still reads the events, because the HTTP pages learn the leader from them.
type noMetrics struct{}

func (noMetrics) Trace() *tenure.Trace { return nil }

func (noMetrics) TrackTerm(string, tenure.Term) {}

func (noMetrics) Observe(_ string, events iter.Seq2[tenure.Event, error]) error {
	for _, err := range events {
		if err != nil {
			return err
		}
	}
	return nil
}
