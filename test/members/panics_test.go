package members_test

import (
	"context"
	"log/slog"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// A panicScene is a program with one function that calls fail. It runs until ctx ends.
type panicScene struct {
	ctx  context.Context
	st   store.Store
	opts tenure.Options
	fail func()
}

func (s panicScene) work(context.Context, tenure.Term) error { s.fail(); return nil }

func (s panicScene) member(f func(*tenure.Member)) {
	if m, err := tenure.Join(s.ctx, s.st, s.opts); err == nil {
		f(m)
		_ = m.Close()
	}
}

func (s panicScene) lead(work func(context.Context, tenure.Term) error, opts tenure.LeadOptions) {
	opts.Retry, opts.Requeue = true, true
	s.member(func(m *tenure.Member) { _ = m.Lead(s.ctx, election, work, opts) })
}

func (s panicScene) schedule(task once.Task) {
	task.Name, task.Schedule = election, once.Every(time.Minute)
	scheduler, err := once.NewScheduler(s.st, once.SchedulerOptions{Member: s.opts})
	if err == nil && scheduler.Set([]once.Task{task}) == nil {
		_ = scheduler.Run(s.ctx)
	}
}

func (s panicScene) node(opts cluster.Options) {
	opts.Logger = s.opts.Logger
	if n, err := cluster.New(s.st, election, "a", opts); err == nil && n.Start(s.ctx) == nil {
		<-s.ctx.Done()
		_ = n.Close()
	}
}

func briefWork(ctx context.Context, _ tenure.Term) error { sleep(ctx, time.Minute); return nil }

// panickingPolicy panics when it is asked about a member.
type panickingPolicy struct{ fail func() }

func (p panickingPolicy) ShouldCampaign(tenure.Identity) tenure.Verdict { return tenure.Yes }
func (p panickingPolicy) IsValidLeader(tenure.Identity) tenure.Verdict  { return tenure.Yes }
func (p panickingPolicy) Changed() <-chan struct{}                      { p.fail(); return nil }

var panicScenes = []struct {
	name   string
	goexit bool // the function may also call runtime.Goexit
	run    func(panicScene)
}{
	{"Lead", true, func(s panicScene) { s.lead(s.work, tenure.LeadOptions{}) }},
	{"BeforeRelease", true, func(s panicScene) { s.lead(briefWork, tenure.LeadOptions{BeforeRelease: s.work}) }},
	{"a Lead whose error is returned by other work", true, func(s panicScene) {
		s.member(func(m *tenure.Member) {
			_ = m.Lead(s.ctx, "outer", func(ctx context.Context, _ tenure.Term) error {
				return m.Lead(ctx, "inner", s.work, tenure.LeadOptions{})
			}, tenure.LeadOptions{})
		})
	}},
	{"Confirm", false, func(s panicScene) {
		s.lead(briefWork, tenure.LeadOptions{Confirm: func(ctx context.Context, l *tenure.Leadership) error { return s.work(ctx, l) }})
	}},
	{"Policy", false, func(s panicScene) { s.lead(briefWork, tenure.LeadOptions{Policy: panickingPolicy{s.fail}}) }},
	{"Health", false, func(s panicScene) {
		s.opts.Health = func(context.Context) error { s.fail(); return nil }
		s.member(func(*tenure.Member) { <-s.ctx.Done() })
	}},
	{"Trace", false, func(s panicScene) {
		s.opts.Trace = &tenure.Trace{Round: func(tenure.RoundInfo) { s.fail() }}
		s.member(func(*tenure.Member) { <-s.ctx.Done() })
	}},
	{"LeaderChanged", false, func(s panicScene) {
		calls := tenure.Callbacks{LeaderChanged: func(ev tenure.Event) {
			if ev.Leader.Token != 0 {
				s.fail()
			}
		}}
		s.member(func(m *tenure.Member) { _ = calls.Run(s.ctx, m, election, tenure.LeadOptions{}) })
	}},
	{"shards", true, func(s panicScene) {
		s.member(func(m *tenure.Member) {
			_ = shard.Run(s.ctx, m, election, shard.Options{Count: 3}, func(ctx context.Context, t *shard.Term) error { return s.work(ctx, t) })
		})
	}},
	{"a scheduled job", true, func(s panicScene) {
		s.schedule(once.Task{Work: func(context.Context, once.Run) error { s.fail(); return nil }})
	}},
	{"Finished", false, func(s panicScene) {
		opts := once.Options{Member: s.opts, Finished: func(context.Context, once.Record) { s.fail() }}
		_, _ = once.Do(s.ctx, s.st, election, once.Every(time.Minute), func(context.Context, once.Run) error { return nil }, opts)
	}},
	{"a node's routine", true, func(s panicScene) { s.node(cluster.Options{Leader: s.work}) }},
	{"a node's Trace", false, func(s panicScene) {
		s.node(cluster.Options{Leader: briefWork, Trace: &cluster.Trace{Role: func(cluster.Role) { s.fail() }}})
	}},
}

func culpritPanics() { panic("oh") }
func culpritExits()  { runtime.Goexit() }

// lockedText collects a log.
type lockedText struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lockedText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// Most of these functions fail again and again during the five minutes.
func TestAPanicLogsItsStackOnce(t *testing.T) {
	t.Parallel()
	for _, scene := range panicScenes {
		ways := map[string]func(){"panic": culpritPanics}
		if scene.goexit {
			ways["Goexit"] = culpritExits
		}
		for way, fail := range ways {
			t.Run(scene.name+"/"+way, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
					defer cancel()
					st := memstore.New()
					defer st.Close()
					var log lockedText
					scene.run(panicScene{ctx, st, tenure.Options{Logger: slog.New(slog.NewTextHandler(&log, nil))}, fail})
					if n := strings.Count(log.text.String(), "members_test.culprit"); n != 1 {
						t.Errorf("the log has the stack %d times:\n%.4000s", n, &log.text)
					}
				})
			})
		}
	}
}
