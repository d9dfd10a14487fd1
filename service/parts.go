package service

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/status/web"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/shard"
)

// A service has up to three kinds of parts: the leader's work, groups of shards, and a scheduler. The first two share a member. The jobs
// have their own, because they need a longer TTL, and because draining a member would abort their runs.
//
//	state     event                                         next state
//	--------  --------------------------------------------  ------------------------------------------------
//	new       Schedule, Shard                               new
//	new       Run                                           running: the ports open, and then the parts start
//	running   ctx ends, a part returns, or a server fails   stopping: all parts are canceled together
//	stopping  the last part has returned                    over: the servers shut down
//
// Invariants:
//
//   - No part waits for another to stop, so a slow job delays no hand-over.
//   - A replica is ready only while each of its members is.

type jobs struct {
	opts  once.SchedulerOptions
	tasks []once.Task
}

type group struct {
	name string
	opts shard.Options
	work func(context.Context, *shard.Term) error
}

// Schedule makes [Service.Run] run a [once.Scheduler] with these tasks, on every replica. Run reports invalid arguments. Schedule panics if
// it is called twice, or after Run.
//
// The jobs have a member of their own, whose ID begins with the service's. It has the settings in [Options.Member], except for the peers,
// the history, and those that you set in opts.Member. If neither has a TTL, the jobs get their longer default. Both members call Health,
// possibly at the same time, but only the first calls the Trace. After [tenure.Drain] of the service's ID, the replica begins no run, and
// finishes those in progress.
func (s *Service) Schedule(opts once.SchedulerOptions, tasks ...once.Task) {
	s.add(func() {
		if s.jobs != nil {
			panic("service: Schedule was already called; pass all tasks in one call")
		}
		s.jobs = &jobs{opts, slices.Clone(tasks)}
	})
}

// Shard makes [Service.Run] call [shard.Run] with the service's member, on every replica. Run reports invalid arguments. Shard panics if it
// is called after Run.
func (s *Service) Shard(name string, opts shard.Options, work func(context.Context, *shard.Term) error) {
	s.add(func() { s.groups = append(s.groups, group{name, opts, work}) })
}

func (s *Service) add(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ran {
		panic("service: Run was already called; add jobs and shards before that")
	}
	change()
}

// begin checks the parts, and freezes them.
func (s *Service) begin(leads bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var mistake string
	switch {
	case s.ran:
		mistake = "Run was already called; create another Service with New"
	case !leads && s.jobs == nil && s.groups == nil:
		mistake = "nil function; pass the function to call while this replica leads, or add jobs or shards"
	case leads && slices.ContainsFunc(s.groups, func(g group) bool { return g.name == s.election }):
		mistake = "a group of shards has the name of the election; rename the group"
	case s.jobs != nil && s.jobs.opts.Member.ID != "":
		mistake = fmt.Sprintf("the jobs' member has the ID %q; leave it empty, so that a drain of the service covers its jobs", s.jobs.opts.Member.ID)
	default:
		s.ran = true
		return nil
	}
	return fmt.Errorf("%w: %s", tenure.ErrInvalid, mistake)
}

// newScheduler returns the scheduler for the jobs, and the state of its member. The argument member holds the settings of the service's
// member. If only is true, that member does not join, so the jobs' member stands in for it.
func (s *Service) newScheduler(member tenure.Options, only bool) (*once.Scheduler, *web.Member, error) {
	opts := s.jobs.opts
	member.ID, member.TTL = keyspace.JobsMember(member.ID, strings.ToLower(rand.Text()[:6])), s.givenTTL
	member.History = false                                                  // each run has a record
	member.PeerListen, member.PeerAdvertise, member.PeerTimeout = "", "", 0 // a short stall would abort a run
	if !only {
		member.Trace = nil // its callbacks may rely on being called one at a time
	}
	if !only && member.LockFile != "" {
		member.LockFile += "-jobs"
	}
	own := opts.Member
	for field, value := range reflect.ValueOf(own).Fields() {
		if !value.IsZero() && field.Name != "Trace" {
			reflect.ValueOf(&member).Elem().FieldByIndex(field.Index).Set(value)
		}
	}
	state := web.NewMember(s.st, s.election, member)
	member.Trace = tenure.MultiTrace(state.Trace(), member.Trace, own.Trace)
	opts.Member = member
	jobapi.SetScheduler(&opts, jobapi.Scheduler{Joined: func(m any) { state.SetJoined(m.(*tenure.Member)) }})
	scheduler, err := once.NewScheduler(s.st, opts)
	if err != nil {
		return nil, nil, err
	}
	return scheduler, state, scheduler.Set(s.jobs.tasks)
}

// prepare builds the parts, and points the HTTP pages at their members. It returns a nil member if the service runs only jobs, and a nil
// scheduler if the service has no jobs.
func (s *Service) prepare(leads bool) (member *tenure.Options, scheduler *once.Scheduler, err error) {
	if metrics, ok := s.opts.Metrics.(servedMetrics); ok {
		var elections []string
		if leads {
			elections = []string{s.election}
		}
		if err := metrics.Bind(s.st, s.opts.Member.ID, elections); err != nil {
			return nil, nil, s.fail(err)
		}
	}
	opts := s.opts.Member
	opts.Trace = tenure.MultiTrace(s.opts.Metrics.Trace(), opts.Trace)
	if s.jobs != nil || s.groups != nil {
		opts.Logger = warn.OncePerOutage(opts.Logger, func(election string) bool {
			return slices.ContainsFunc(s.groups, func(g group) bool {
				return election == g.name || strings.HasPrefix(election, keyspace.GroupMembers(g.name))
			})
		})
	}
	var probed []web.Pages
	if leads || s.groups != nil {
		member, probed = new(opts), []web.Pages{s.state.Pages()}
		member.Trace = tenure.MultiTrace(s.state.Trace(), opts.Trace)
	}
	if s.jobs != nil {
		var state *web.Member
		scheduler, state, err = s.newScheduler(opts, member == nil)
		if err != nil {
			return nil, nil, err
		}
		probed = append(probed, state.Pages())
	}
	s.probed.Store(&probed)
	return member, scheduler, nil
}

// runMember runs the leader's work and the shards, from Join to Close. work may be nil.
func (s *Service) runMember(p *parts, opts tenure.Options, work func(context.Context, tenure.Term) error) {
	joining := p.ctx
	if work != nil {
		joining = memberapi.ForElection(p.ctx, s.election)
	}
	m, err := s.join(joining, opts)
	if err != nil {
		if !stopped(p.ctx, err) {
			p.end(err)
		}
		return
	}
	s.state.SetJoined(m)
	for _, g := range s.groups {
		p.start(func(ctx context.Context) error {
			err := shard.Run(ctx, m, g.name, g.opts, g.work)
			if ctx.Err() != nil && (errors.Is(err, tenure.ErrClosed) || errors.Is(err, tenure.ErrDrainTimeout)) {
				return nil // caused by the Close below, which reports it
			}
			return err
		})
	}
	if work != nil {
		p.end(m.Lead(p.ctx, s.election, func(ctx context.Context, t tenure.Term) error {
			s.opts.Metrics.TrackTerm(s.election, t)
			defer s.state.Works(t)()
			defer memberapi.SessionOf(t).Runs(work)()
			return work(ctx, t)
		}, s.opts.Lead))
	}
	<-p.ctx.Done()
	p.end(m.Close()) // waits for the shards, but unlike shard.Run only for their DrainTimeout
}

// parts tracks the running parts of a service. The first that ends cancels the others.
type parts struct {
	ctx    context.Context
	cancel context.CancelFunc
	live   sync.WaitGroup

	mu   sync.Mutex
	errs []error
}

func (p *parts) start(part func(context.Context) error) {
	p.live.Go(func() { p.end(part(p.ctx)) })
}

func (p *parts) end(err error) {
	defer p.cancel()
	if err != nil && !onlyStopped(p.ctx, err) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.errs = append(p.errs, err)
	}
}

func (p *parts) wait() error {
	p.live.Wait()
	if len(p.errs) == 1 {
		return p.errs[0] // not wrapped, for callers that compare without errors.Is
	}
	return errors.Join(p.errs...)
}
