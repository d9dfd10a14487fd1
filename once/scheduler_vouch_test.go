package once_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// lossyReplica is a scheduler over a lossy server. Its member's ID is the same after each start.
type lossyReplica struct {
	*once.Scheduler
	link *link
	st   *faultstore.Store
	stop context.CancelFunc
}

func (s *lossy) start(host string, tasks ...once.Task) *lossyReplica {
	l := &link{lossy: s}
	handle := l.open()
	if host == "0.11.0" {
		handle = lastRelease{handle}
	}
	st := faultstore.New(handle)
	scheduler, err := once.NewScheduler(st, once.SchedulerOptions{
		Host: host, Scope: s.scope, Member: lossyMember(host), Grace: 5 * time.Second,
		Warn: func(string, error) {}, Ended: func(string, once.Record, error) {},
	})
	noError(s.t, err)
	noError(s.t, scheduler.Set(tasks))
	ctx, stop := context.WithCancel(s.t.Context())
	s.live.Go(func() {
		defer st.Close()
		_ = scheduler.Run(ctx) // the tests look at the runs and the records
	})
	return &lossyReplica{scheduler, l, st, stop}
}

func (r *lossyReplica) cutOff() (heal func()) {
	r.link.cut.Store(true)
	return func() { r.link.cut.Store(false) }
}

func (r *lossyReplica) kill() {
	r.cutOff()
	r.stop()
}

// everyTwoMinutes returns a task that first falls due at 00:32.
func everyTwoMinutes(work func(context.Context, once.Run) error) once.Task {
	return once.Task{Name: "job", Schedule: once.Every(2 * time.Minute), Work: work}
}

// lossKinds are the ways in which a server comes back, given a snapshot.
var lossKinds = map[string]func(s *lossy, old []byte){
	"failover": func(s *lossy, old []byte) { s.restart(old, true) },
	"restore":  func(s *lossy, old []byte) { s.restart(old, false) },
	"emptied":  func(s *lossy, _ []byte) { s.restart(nil, false) },
}

// afterEachLoss runs f once for each kind of loss. Its argument restart brings the server back as it was at 00:31:20.
func afterEachLoss(t *testing.T, f func(t *testing.T, s *lossy, restart func())) {
	t.Parallel()
	for kind, restart := range lossKinds {
		t.Run(kind, func(t *testing.T) {
			overLossy(t, func(t *testing.T, s *lossy) {
				old := make(chan []byte, 1)
				until(t, "31m10s")
				s.live.Go(func() {
					pass(10 * time.Second)
					old <- s.snapshot()
					s.write() // a restore goes unnoticed unless a host has seen a later commit
				})
				f(t, s, func() { restart(s, <-old) })
			})
		})
	}
}

func TestATimeInAnOutageRunsIfAllReplicasSurvive(t *testing.T) {
	t.Parallel()
	for _, hosts := range []string{"a", "a b c"} {
		t.Run(hosts, func(t *testing.T) {
			afterEachLoss(t, func(t *testing.T, s *lossy, restart func()) {
				var j journal
				task := everyTwoMinutes(j.work("ran", 0, nil))
				left := s.start("left", task)
				s.start("unrelated", once.Task{Name: "other", Schedule: once.Every(time.Hour), Work: nothing}).kill()
				for host := range strings.FieldsSeq(hosts) {
					s.start(host, task)
				}
				until(t, "31m15s")
				left.stop()
				until(t, "31m58s")
				s.crash()
				until(t, "32m20s")
				restart()
				until(t, "33m")
				j.expect(t, "ran")
				s.expect("job", "done")
			})
		})
	}
}

// Host a runs the job while b is cut off, and the store then loses the record. What b does depends on what has become of a.
func TestAReplicaDoesNotRepeatARunThatItHasMissed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		then  func(s *lossy, a *lossyReplica, task once.Task)
		state string
	}{
		"alive":   {func(*lossy, *lossyReplica, once.Task) {}, "done"},
		"killed":  {func(_ *lossy, a *lossyReplica, _ once.Task) { a.kill() }, "lost"},
		"stopped": {func(_ *lossy, a *lossyReplica, _ once.Task) { a.stop() }, "lost"},
		"restarted": {func(s *lossy, a *lossyReplica, task once.Task) {
			a.kill()
			s.start("a", task)
		}, "lost"},
		"without the job": {func(s *lossy, a *lossyReplica, _ once.Task) {
			for range 2 {
				noError(s.t, a.Set(nil))
				pass(time.Second)
			}
		}, "lost"},
	} {
		t.Run(name, func(t *testing.T) {
			afterEachLoss(t, func(t *testing.T, s *lossy, restart func()) {
				var j, hooks journal
				task := everyTwoMinutes(j.work("ran", 0, nil))
				task.Finished = hooks.hook
				a, b := s.start("a", task), s.start("b", task)
				until(t, "31m59s")
				heal := b.cutOff()
				a.st.Inject(faultstore.Fault{Kind: faultstore.Stall}) // so it knows of its run only because it has done it
				until(t, "32m10s")
				c.then(s, a, task)
				s.crash()
				until(t, "32m20s")
				restart()
				heal()
				until(t, "33m30s")
				j.expect(t, "ran")
				if r := s.expect("job", c.state); r.State == once.Lost {
					hooks.expect(t, "job:done:1 job:lost:1")
					if !strings.Contains(r.Error, "tenure jobs job --run --again 2000-01-01T00:32:00Z") {
						t.Errorf("the record says %q", r.Error)
					}
				}
				until(t, "34m10s")
				j.expect(t, "ran ran")
			})
		})
	}
}

// The store goes down during a run, whose host therefore cannot record the result.
// In a rollout that renames a job, the replica that has run it may have had the other name.
func TestReplicaDoesNotRepeatMissedRunOfOtherVersion(t *testing.T) {
	t.Parallel()
	for _, fate := range []string{"alive", "stopped"} {
		t.Run(fate, func(t *testing.T) {
			afterEachLoss(t, func(t *testing.T, s *lossy, restart func()) {
				var j journal
				task := everyTwoMinutes(j.work("ran", 0, nil))
				s.scope, task.Source.Digest = "shop", "1"
				a := s.start("a", task)
				until(t, "31m30s")
				task.Name = "renamed"
				b := s.start("b", task)
				until(t, "31m59s")
				heal := b.cutOff()
				until(t, "32m10s")
				if fate == "stopped" {
					a.stop()
				}
				until(t, "32m12s")
				s.crash()
				until(t, "32m20s")
				restart()
				heal()
				until(t, "33m30s")
				j.expect(t, "ran")
				until(t, "34m10s")
				j.expect(t, "ran ran")
			})
		})
	}
}

// Once a replica has both jobs, they are different ones, and one of them no longer keeps replicas from vouching for the other.
func TestTimeInOutageRunsAfterLinkHasEnded(t *testing.T) {
	afterEachLoss(t, func(t *testing.T, s *lossy, restart func()) {
		var j journal
		old, renamed := everyTwoMinutes(nothing), everyTwoMinutes(j.work("ran", 0, nil))
		s.scope, old.Source.Digest, renamed.Source.Digest, renamed.Name = "shop", "1", "1", "renamed"
		replicas := []*lossyReplica{s.start("a", old), s.start("b", old)}
		for _, tasks := range [][]once.Task{{renamed}, {old, renamed}} {
			pass(2 * time.Second)
			for _, r := range replicas {
				noError(t, r.Set(tasks))
			}
		}
		until(t, "31m58s")
		s.crash()
		until(t, "32m20s")
		restart()
		until(t, "33m")
		j.expect(t, "ran")
	})
}

// The backup has another ledger than the one that the replica has used since.
func TestRestoredLedgerRepeatsNoTime(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(t *testing.T, task *once.Task, set func()){
		"job was renamed":              func(_ *testing.T, task *once.Task, _ func()) { task.Name = "renamed" },
		"job was renamed in a rollout": func(_ *testing.T, task *once.Task, _ func()) { task.Name = "renamed" },
		"order began again": func(t *testing.T, task *once.Task, set func()) {
			task.InOrder = 0
			set()
			until(t, "32m10s")
			task.InOrder = once.DefaultBacklog
		},
	} {
		t.Run(name, func(t *testing.T) {
			afterEachLoss(t, func(t *testing.T, s *lossy, restart func()) {
				var j journal
				task := everyTwoMinutes(j.work("ran", 0, nil))
				s.scope, task.Source.Digest, task.InOrder = "shop", "1", once.DefaultBacklog
				a := s.start("a", task)
				set := func() { noError(t, a.Set([]once.Task{task})) }
				until(t, "31m30s")
				change(t, &task, set)
				if strings.HasSuffix(name, "rollout") {
					s.start("b", task)
					pass(time.Second)
					a.stop()
				} else {
					set()
				}
				until(t, "36m30s")
				j.expect(t, "ran ran ran")
				s.crash()
				until(t, "36m40s")
				restart()
				until(t, "37m50s")
				j.expect(t, "ran ran ran")
				until(t, "38m10s")
				j.expect(t, "ran ran ran ran")
				st := s.open()
				defer st.Close()
				jobs, err := once.Jobs(t.Context(), st)
				noError(t, err)
				for _, job := range jobs {
					if job.Owed > 0 {
						t.Errorf("%s has %d outstanding times: %s", job.Name, job.Owed, job.Blocked)
					}
				}
			})
		})
	}
}

func TestAResultThatOnlyItsHostKnowsIsWrittenBack(t *testing.T) {
	afterEachLoss(t, func(t *testing.T, s *lossy, restart func()) {
		var j journal
		for _, host := range []string{"a", "b"} {
			s.start(host, everyTwoMinutes(j.work("ran", 2*time.Second, nil)))
		}
		until(t, "32m1s")
		s.crash()
		until(t, "32m20s")
		restart()
		until(t, "33m")
		j.expect(t, "ran")
		s.expect("job", "done")
	})
}

// The replica that has only watched a run remembers it as unfinished. Both replicas find no record, and its write arrives second.
func TestSlowWriteBackDoesNotReplaceAResult(t *testing.T) {
	afterEachLoss(t, func(t *testing.T, s *lossy, restart func()) {
		var j journal
		task := everyTwoMinutes(j.work("ran", 2*time.Second, nil))
		replicas := []*lossyReplica{s.start("a", task), s.start("b", task)}
		until(t, "32m1s")
		s.crash()
		for state, delay := range map[string]time.Duration{`"done"`: time.Second, `"running"`: 3 * time.Second} {
			writesState := func(c faultstore.Call) bool {
				return slices.ContainsFunc(c.Tx.Then, func(op store.Op) bool { return strings.Contains(string(op.Value), state) })
			}
			for _, r := range replicas {
				r.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: delay, Match: writesState})
			}
		}
		until(t, "32m20s")
		restart()
		st := s.open()
		defer st.Close()
		wasDone := false
		for range 60 { // even a moment does harm, because both replicas may die in it
			pass(500 * time.Millisecond)
			records, _ := once.Records(t.Context(), st, "job") // fails during the wait after the loss
			isDone := len(records) == 1 && records[0].State == once.Done
			if wasDone && !isDone {
				t.Fatalf("the result was replaced by %+v", records)
			}
			wasDone = isDone
		}
		s.expect("job", "done")
		j.expect(t, "ran")
	})
}

func TestAReplicaDoesNotRepeatAnUnfinishedRunOfACall(t *testing.T) {
	overLossy(t, func(t *testing.T, s *lossy) {
		var j journal
		var old []byte
		task := once.Task{Name: "job", Schedule: once.Every(time.Hour), Work: j.work("replica", 0, nil)}
		var heal func()
		_, err := s.do("job", func(context.Context, once.Run) error {
			replica := s.start("a", task)
			pass(time.Second)
			old, heal = s.snapshot(), replica.cutOff()
			return nil
		}, once.Options{})
		noError(t, err)
		s.restart(old, true)
		heal()
		pass(2 * time.Minute)
		j.expect(t, "")
		s.expect("job", "lost")
	})
}

func TestANewReplicaDoesNotCatchUpATimeInDoubt(t *testing.T) {
	overLossy(t, func(t *testing.T, s *lossy) {
		var j journal
		task := everyTwoMinutes(j.work("ran", 0, nil))
		task.CatchUp = true
		until(t, "31m")
		a := s.start("a", task)
		until(t, "31m50s")
		a.stop()
		pass(time.Second)
		old := s.snapshot()
		a = s.start("a", task)
		until(t, "32m10s")
		a.kill()
		s.failOver(old)
		until(t, "33m10s")
		added := once.Task{Name: "added", Schedule: task.Schedule, Work: nothing, CatchUp: true}
		s.start("b", task, added)
		until(t, "34m10s")
		j.expect(t, "ran ran")
		s.expect("job", "lost done")
		s.expect("added", "done")
	})
}

// lastRelease removes from a replica's announcements what release 0.11.0 does not write.
type lastRelease struct{ store.Store }

func (s lastRelease) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	then := make([]store.Op, len(tx.Then))
	for i, op := range tx.Then {
		var fields map[string]any
		if strings.HasPrefix(op.Key, keyspace.ReplicaJobsPrefix) && json.Unmarshal(op.Value, &fields) == nil {
			delete(fields, "start")
			delete(fields, "vouched")
			op.Value = keyspace.Encode(fields)
		}
		then[i] = op
	}
	tx.Then = then
	return s.Store.Commit(ctx, tx)
}

func TestAReplicaOfTheLastReleaseDoesNotVouch(t *testing.T) {
	overLossy(t, func(t *testing.T, s *lossy) {
		var j journal
		until(t, "31m")
		st := s.open()
		defer st.Close()
		noError(t, tenure.Drain(t.Context(), st, "0.11.0", tenure.Reason{}))
		task := everyTwoMinutes(j.work("ran", 0, nil))
		s.start("0.11.0", task)
		s.start("new", task)
		until(t, "31m59s")
		s.failOver(s.snapshot()) // the sessions survive
		until(t, "33m")
		j.expect(t, "")
		s.expect("job", "lost")
	})
}

// ledger counts the work that was really done, by job and scheduled time.
type ledger struct {
	mu   sync.Mutex
	done map[string]int
}

func (l *ledger) work(takes time.Duration) func(context.Context, once.Run) error {
	return func(ctx context.Context, r once.Run) error {
		select {
		case <-time.After(takes):
		case <-ctx.Done():
			return ctx.Err()
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.done[fmt.Sprint(r.Job, r.At)]++
		return nil
	}
}

func (l *ledger) count(job string, at time.Time) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.done[fmt.Sprint(job, at.UTC())]
}

// TestNoFinishedJobRunsAgainAfterRandomLosses makes the store lose data around each scheduled time, while hosts are cut off, killed and
// restarted. Two jobs belong to three replicas, and one to three calls of Do. No work may be done twice. A replica's job must be done if
// no replica was killed, and any job that is not done must be reported.
func TestNoFinishedJobRunsAgainAfterRandomLosses(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	seeds.Each(t, seeds.Count(round.Size(2, 40)), func(t *testing.T, seed uint64) {
		overLossy(t, func(t *testing.T, s *lossy) {
			random, work := rand.New(rand.NewPCG(seed, 0)), &ledger{done: map[string]int{}}
			upTo := func(d time.Duration) time.Duration { return time.Duration(random.Int64N(int64(d))) }
			schedule := once.Every(2 * time.Minute)
			tasks := []once.Task{
				{Name: "short", Schedule: schedule, Work: work.work(0), CatchUp: true},
				{Name: "long", Schedule: schedule, Work: work.work(2 * time.Second)},
			}
			until(t, "31m10s")
			hosts := []*lossyReplica{s.start("0", tasks...), s.start("1", tasks...), s.start("2", tasks...)}
			for range round.Size(4, 12) {
				at := schedule.Next(time.Now())
				pass(time.Until(at) - 10*time.Second)
				old := s.snapshot()
				var faults sync.WaitGroup
				around := func(f func()) {
					delay := 7*time.Second + upTo(8*time.Second)
					faults.Go(func() { pass(delay); f() })
				}
				for range 3 {
					delay := 10*time.Second + upTo(40*time.Second)*time.Duration(random.IntN(2))
					s.live.Go(func() {
						pass(delay)
						st := s.open()
						defer st.Close()
						opts := once.Options{Member: lossyMember(""), Warn: func(error) {}}
						if _, err := once.Do(t.Context(), st, "call", schedule, work.work(time.Second), opts); err != nil && !errors.Is(err, once.ErrLost) {
							t.Errorf("%v: %v", at, err)
						}
					})
				}
				heal, victim := func() {}, random.IntN(2*len(hosts))
				if h := hosts[random.IntN(len(hosts))]; random.IntN(2) == 0 {
					around(func() { heal = h.cutOff() })
				}
				if random.IntN(2) == 0 {
					around(func() { old = s.snapshot() })
				}
				around(s.crash)
				faults.Wait()
				if victim < len(hosts) {
					hosts[victim].kill()
					hosts[victim] = s.start(fmt.Sprint(victim), tasks...)
				}
				pass(upTo(15 * time.Second))
				s.restart(old, true)
				pass(upTo(3 * time.Second))
				heal()

				pass(time.Until(at) + 100*time.Second)
				st := s.open()
				for _, job := range []string{"short", "long", "call"} {
					records, err := once.Records(t.Context(), st, job)
					noError(t, err)
					var state once.State
					for _, r := range records {
						if r.At.Equal(at) {
							state = r.State
						}
					}
					mayBeDropped := state == once.Lost && (job == "call" || victim < len(hosts))
					if n := work.count(job, at); n > 1 || n == 0 && !mayBeDropped {
						t.Errorf("%s at %v was done %d times, and is %q", job, at, n, state)
					}
				}
				noError(t, st.Close())
			}
		})
	})
}
