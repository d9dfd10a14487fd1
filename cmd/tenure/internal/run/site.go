//go:build unix

package run

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/listen"
	"github.com/tenure-go/tenure/cmd/tenure/internal/web"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/promtrace"
	"github.com/tenure-go/tenure/store"
)

// memberSite serves the state of one member in one election over HTTP. It is nil without --listen:
// the methods trace, close, joined and works then do nothing.
type memberSite struct {
	election string
	opts     tenure.Options
	view     *tenure.View
	metrics  *promtrace.Metrics
	tell     teller

	server *web.Server
	cancel context.CancelFunc // ends observe
	live   sync.WaitGroup

	mu     sync.Mutex
	member *tenure.Member // nil until it has joined
	term   tenure.Term    // the term in which its work runs, or nil
}

// openSite starts the HTTP server for the member that will join with these options. Without
// --listen it returns nil.
func (f *memberFlags) openSite(st store.Store, tell teller, opts tenure.Options) (*memberSite, error) {
	l, err := f.listen.Listen()
	if l == nil || err != nil {
		return nil, err
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), listen.BuildInfo())
	metrics, err := promtrace.New(registry, opts.ID, promtrace.Options{Elections: []string{tell.election}})
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	metrics.SetPriority(tell.election, f.priority)
	s := &memberSite{election: tell.election, opts: opts, view: tenure.NewView(st, tell.election), metrics: metrics, tell: tell}
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.live.Go(func() { s.observe(ctx) })
	pages := listen.StorePages("member "+opts.ID, func() (store.Store, error) { return st, nil })
	pages.Standing, pages.Healthy, pages.Member = s.standing, s.healthy, s.memberPage
	pages.Ready = func(context.Context) error { return s.ready() }
	pages.Metrics = listen.MetricsPage(registry)
	s.server = f.listen.ServeSite(l, pages, func(trouble string) { tell.tell("trouble", "HTTP: %s", trouble) })
	tell.tell("listening", "listening on %s", s.server.URL())
	return s, nil
}

// trace returns the trace for the member's options.
func (s *memberSite) trace() *tenure.Trace {
	if s == nil {
		return nil
	}
	return s.metrics.Trace()
}

// close closes the port and waits until all goroutines of the site have ended.
func (s *memberSite) close() {
	if s == nil {
		return
	}
	s.server.Close()
	s.cancel()
	s.live.Wait()
}

// observe follows the leader of the election. After an error it waits for one TTL and tries again:
// the error may be temporary, and an operator can repair a seat that cannot be read.
func (s *memberSite) observe(ctx context.Context) {
	for {
		err := s.metrics.Observe(s.election, s.view.Observe(ctx))
		if ctx.Err() != nil {
			return
		}
		s.tell.tell("trouble", "%v; trying again in %v", err, s.opts.TTL)
		if !retry.Sleep(ctx, s.opts.TTL) {
			return
		}
	}
}

// joined sets the member, once it has joined.
func (s *memberSite) joined(m *tenure.Member) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.member = m
}

// works records that the member does the leader's work in a term, until ends is called.
func (s *memberSite) works(t tenure.Term) (ends func()) {
	if s == nil {
		return func() {}
	}
	s.metrics.TrackTerm(s.election, t)
	s.setTerm(t)
	return func() { s.setTerm(nil) }
}

func (s *memberSite) setTerm(t tenure.Term) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.term = t
}

func (s *memberSite) now() (*tenure.Member, tenure.Term) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.member, s.term
}

var errNotJoined = errors.New("has not joined yet")

// healthy returns why the process should be replaced, or nil. The reason is a session that has
// expired, or may have, because renewals have not been answered for a while. An answer counts only
// once the renewal loop has processed it, so a loop that hangs is reported too. A member that has
// not joined yet is healthy.
func (s *memberSite) healthy() error {
	if err := s.ready(); !errors.Is(err, errNotJoined) {
		return err
	}
	return nil
}

func (s *memberSite) ready() error {
	m, _ := s.now()
	if m == nil {
		return errNotJoined
	}
	return m.Healthy()
}

// standing reports that the member leads only while its work runs in a term that it holds.
func (s *memberSite) standing(election string) web.Standing {
	if election != s.election {
		return web.Standing{Election: election, Reason: "this process does not take part in this election"}
	}
	standing := web.Standing{Election: election}
	_, term := s.now()
	if standing.Leads = term != nil && term.Held(); standing.Leads {
		standing.Leader, standing.Endpoint, standing.Token = s.opts.ID, s.opts.Endpoint, term.Token()
		return standing
	}
	leader, ok := s.view.Leader()
	switch {
	case !ok:
		standing.Reason = "the election has no leader"
		return standing
	case leader.Member == s.opts.ID:
		standing.Reason = "this member is elected, but its work has not started or has already ended"
	default:
		standing.Reason = "another member leads"
	}
	standing.Leader, standing.Endpoint, standing.Token = leader.Member, leader.Endpoint, leader.Token
	return standing
}

// MemberJSON is the answer of /v1/member.
type MemberJSON struct {
	Member   string       `json:"member"`
	Endpoint string       `json:"endpoint"`
	TTL      string       `json:"ttl"`
	Healthy  bool         `json:"healthy"`
	Reason   string       `json:"reason,omitempty"` // why it is not healthy
	Terms    []memberTerm `json:"terms"`            // the terms that it holds
}

type memberTerm struct {
	Election string       `json:"election"`
	Token    tenure.Token `json:"token"`
	Left     string       `json:"left"` // until the term ends without a renewal
}

func (s *memberSite) memberPage() (any, error) {
	v := MemberJSON{Member: s.opts.ID, Endpoint: s.opts.Endpoint, TTL: s.opts.TTL.String(), Healthy: true, Terms: []memberTerm{}}
	if err := s.ready(); err != nil {
		v.Healthy, v.Reason = false, err.Error()
	}
	if _, term := s.now(); term != nil && term.Held() {
		v.Terms = append(v.Terms, memberTerm{s.election, term.Token(), time.Until(term.Until()).Round(time.Millisecond).String()})
	}
	return v, nil
}
