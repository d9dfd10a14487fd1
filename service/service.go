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

// servedMetrics is the result of promtrace.ForService.
type servedMetrics interface {
	http.Handler
	Bind(st store.Store, member string, elections []string) error
}

// Service is one replica of a program with a leader, jobs, shards, or any combination of them. All methods are safe for concurrent use.
type Service struct {
	st       store.Store
	election string
	opts     Options
	givenTTL time.Duration // Options.Member.TTL, before its default
	state    *web.Member
	handler  http.Handler
	probed   atomic.Pointer[[]web.Pages] // the pages of the members that Run starts; nil until then

	mu     sync.Mutex // guards the other fields until ran is set
	ran    bool
	jobs   *jobs
	groups []group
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
	givenTTL := opts.Member.TTL
	// Fill in the defaults here, because the HTTP pages show the ID and the TTL before the member has joined.
	opts.Member.ID = cmp.Or(opts.Member.ID, tenure.NewID())
	opts.Member.TTL = cmp.Or(opts.Member.TTL, max(tenure.DefaultTTL, st.Capabilities().MinTTL))
	opts.Member.RefusalLimit = cmp.Or(opts.Member.RefusalLimit, defaultRefusalLimit)
	opts.Member.History = true
	s := &Service{st: st, election: election, opts: opts, givenTTL: givenTTL, state: web.NewMember(st, election, opts.Member)}
	s.handler = web.Handler(s.pages(), true)
	return s
}

// pages returns the HTTP pages, whose probes cover all members. They report healthy until Run is called, because a program may serve the
// handler during a long startup.
func (s *Service) pages() web.Pages {
	pages := s.state.Pages()
	pages.Metrics, _ = s.opts.Metrics.(servedMetrics)
	before := []web.Pages{pages}
	before[0].Healthy = func() error { return nil }
	members := func() []web.Pages { return *cmp.Or(s.probed.Load(), &before) }
	probe := func(check func(web.Pages) error) error {
		for i, member := range members() {
			if err := check(member); err != nil && i > 0 {
				return fmt.Errorf("the member of the jobs: %w", err)
			} else if err != nil {
				return err
			}
		}
		return nil
	}
	pages.Healthy = func() error { return probe(func(p web.Pages) error { return p.Healthy() }) }
	pages.Ready = func(ctx context.Context) error {
		if err := probe(func(p web.Pages) error { return p.Ready(ctx) }); err != nil {
			return err
		}
		for _, g := range s.groups { // a member has joined, so they no longer change
			if !memberapi.InGroup(s.Member(), g.name) {
				return fmt.Errorf("has not joined the group %q yet; the log says why", g.name)
			}
		}
		return nil
	}
	pages.Member = func() (any, error) { return members()[0].Member() }
	return pages
}

// Handler returns the routes of "tenure run --listen":
//
//	/                             a page for browsers, with all elections of the store
//	/leader/NAME                  200 while the work runs here in a term that is held, else 503
//	/livez                        200, even while the store is unreachable
//	/healthz                      503 if Run has not reached the store, or a member has lost its session, has ended,
//	                              or a dead leader's transaction blocks it
//	/readyz                       the same, and also 503 until all members have joined, and all groups exist
//	/metrics                      for Prometheus, if Options.Metrics comes from promtrace.ForService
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
// Pass it to [shard.Holding] for the groups of [Service.Shard]. A service that has only jobs has no such member.
func (s *Service) Member() *tenure.Member { return s.state.Joined() }

// Run starts the servers, joins, and calls work in each term, as [tenure.Member.Lead] does. Then it
// closes the member, and shuts the servers down. Call it once.
//
// Run also runs what was added with [Service.Schedule] and [Service.Shard]. In that case work may be nil, and there is no election. When one
// part ends, Run stops all the others at once, so a slow job does not delay the hand-over. Run stops the servers last.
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
// Other errors: those of [tenure.Join], [tenure.Member.Lead], [tenure.Member.Close], [shard.Run] and [once.Scheduler.Run].
func (s *Service) Run(ctx context.Context, work func(context.Context, tenure.Term) error, servers ...*http.Server) error {
	if err := s.begin(work != nil); err != nil {
		return s.fail(err)
	}
	member, scheduler, err := s.prepare(work != nil)
	if err != nil {
		return err
	}
	var p parts
	p.ctx, p.cancel = context.WithCancel(ctx)
	defer p.cancel()
	shutDown, err := serve(servers, p.cancel)
	if err != nil {
		return s.fail(err)
	}
	if work != nil {
		defer s.observe(ctx)()
	}
	if scheduler != nil {
		p.start(scheduler.Run)
	}
	if member != nil {
		s.runMember(&p, *member, work)
	}
	err = p.wait()
	if serverErr := shutDown(); serverErr != nil {
		return errors.Join(s.fail(serverErr), err)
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
