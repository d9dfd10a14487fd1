//go:build unix

package cron

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/listen"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/status/web"
	"github.com/tenure-go/tenure/promtrace"
	"github.com/tenure-go/tenure/store"
)

// site holds the metrics and status that --listen serves over HTTP. It works even before the store is open.
type site struct {
	member   string
	ttl      time.Duration
	registry *prometheus.Registry
	metrics  *promtrace.Metrics
	loaded   prometheus.Gauge
	server   *web.Server // nil without --listen

	mu        sync.Mutex
	st        store.Store // nil until the store is open
	until     time.Time   // the session's deadline; zero before the first session
	heartbeat time.Duration
	answered  time.Time // time of the last successful heartbeat
	lost      error     // why the last session ended; nil once a new one starts
	jobs      map[string]bool
	terms     map[string]tenure.Term // terms of the jobs running here, by job name
}

var errNotJoined = errors.New("this replica has not joined yet")

func openSite(f *flags, member string, l *log) (*site, error) {
	s := &site{member: member, ttl: f.TTL, registry: prometheus.NewRegistry(), terms: map[string]tenure.Term{}}
	s.loaded = prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "tenure_cron_last_reload_successful", Help: "1 if the crontab was accepted when it was last read. If 0, the previous jobs remain in effect.",
	})
	s.loaded.Set(1)
	s.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), listen.BuildInfo(), s.loaded)
	var err error
	s.metrics, err = promtrace.New(s.registry, member, promtrace.Options{})
	if err != nil {
		return nil, err
	}
	listener, err := f.Listen.Listen()
	if listener == nil || err != nil {
		return s, err
	}
	pages := listen.StorePages("member "+member, s.store)
	pages.Metrics, pages.Standing, pages.Healthy, pages.Member = listen.MetricsPage(s.registry), s.standing, s.ready, s.memberPage
	pages.Ready = func(context.Context) error { return s.ready() }
	s.server = f.Listen.ServeSite(listener, pages, func(trouble string) { l.Info("trouble", self, "HTTP: %s", trouble) })
	l.Info("listening", self, "listening on %s", s.server.URL())
	return s, nil
}

func (s *site) close() {
	if s.server != nil {
		s.server.Close()
	}
}

func (s *site) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *site) opened(st store.Store) {
	s.registry.MustRegister(promtrace.Jobs(st))
	s.locked(func() { s.st = st })
}

func (s *site) store() (st store.Store, err error) {
	s.locked(func() { st = s.st })
	if st == nil {
		return nil, errors.New("the store has not answered yet")
	}
	return st, nil
}

func (s *site) reloaded(ok bool) {
	if ok {
		s.loaded.Set(1)
	} else {
		s.loaded.Set(0)
	}
}

// keep deletes the metrics of the jobs that are no longer in the crontab. jobs is the new list.
func (s *site) keep(jobs []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.jobs
	s.jobs = map[string]bool{}
	for _, name := range jobs {
		s.jobs[name] = true
		delete(old, name)
	}
	for name := range old {
		s.metrics.Forget(name)
	}
}

// works records that a job is running on this replica, until the returned function is called.
func (s *site) works(job string, t tenure.Term) (ends func()) {
	s.locked(func() { s.terms[job], s.jobs[job] = t, true })
	return func() { s.locked(func() { delete(s.terms, job) }) }
}

// trace returns the Trace that updates the metrics and status. Without --listen it returns nil, to avoid keeping a dozen unused series per
// job.
func (s *site) trace() *tenure.Trace {
	if s.server == nil {
		return nil
	}
	return tenure.MultiTrace(s.metrics.Trace(), &tenure.Trace{
		SessionStarted: func(i tenure.SessionInfo) {
			s.locked(func() { s.until, s.lost, s.heartbeat, s.answered = time.Now().Add(i.TTL), nil, i.Heartbeat, time.Now() })
		},
		SessionLost: func(_ tenure.SessionInfo, cause error) { s.locked(func() { s.lost = cause }) },
		Round: func(r tenure.RoundInfo) {
			if r.Err == nil {
				s.locked(func() { s.until, s.answered = r.Until, time.Now() })
			}
		},
	})
}

// ready returns nil if this replica can run jobs now, and otherwise the reason why not.
func (s *site) ready() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.lost != nil:
		return s.lost
	case s.until.IsZero():
		return errNotJoined
	case time.Now().After(s.until):
		return errors.New("the session was not renewed in time")
	}
	return nil
}

func (s *site) running() (terms map[string]tenure.Term) {
	s.locked(func() { terms = maps.Clone(s.terms) })
	maps.DeleteFunc(terms, func(_ string, t tenure.Term) bool { return !t.Held() })
	return terms
}

func (s *site) standing(job string) web.Standing {
	if t := s.running()[job]; t != nil {
		return web.Standing{Election: job, Leads: true, Leader: s.member, Token: t.Token()}
	}
	return web.Standing{Election: job, Reason: "this process is not running this job now"}
}

func (s *site) memberPage() (any, error) {
	v := web.NewMemberJSON(s.member, "", s.ttl, s.ready())
	if v.Healthy {
		s.locked(func() { v.SetHeartbeat(s.heartbeat, warn.StoreOutage(time.Since(s.answered), s.heartbeat)) })
	}
	terms := s.running()
	for _, job := range slices.Sorted(maps.Keys(terms)) {
		v.AddTerm(job, terms[job])
	}
	return v, nil
}
