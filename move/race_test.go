package move_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/move"
	"github.com/tenure-go/tenure/store"
)

// slowLink calls before while a commit is on its way. The commit arrives afterwards, even if its sender has given up.
type slowLink struct {
	store.Store
	before func(store.Tx)
}

func (l slowLink) Unwrap() store.Store { return l.Store }

func (l slowLink) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	l.before(tx)
	return l.Store.Commit(context.WithoutCancel(ctx), tx)
}

func writes(tx store.Tx, key string) bool {
	return slices.ContainsFunc(tx.Then, func(op store.Op) bool { return op.Key == key })
}

// atEachCommit runs a test once for each commit of a move. The test calls moveWhile, which lets the intruder act just before that commit
// arrives. In the last run, the intruder acts after the move.
func atEachCommit(t *testing.T, test func(t *testing.T, p *pair, moveWhile func(intruder func()) error)) {
	t.Parallel()
	for n, more := 1, true; more; n++ {
		withPair(t, func(t *testing.T, p *pair) {
			test(t, p, func(intruder func()) error {
				commits := 0
				before := func(store.Tx) {
					commits++
					if commits == n {
						intruder()
					}
				}
				ctx, cancel := context.WithTimeout(p.ctx, 2*time.Minute) // virtual
				defer cancel()
				err := move.Election(ctx, slowLink{p.from, before}, slowLink{p.to, before}, election, move.Options{Now: true})
				t.Cleanup(func() {
					if t.Failed() {
						t.Logf("the intruder came before commit %d", n)
					}
				})
				more = commits >= n
				if !more {
					intruder()
				}
				return err
			})
		})
	}
}

func pauseAsOps(t *testing.T, st store.Store) {
	t.Helper()
	must(t, tenure.NewView(st, election).Pause(t.Context(), tenure.Reason{By: "ops"}))
}

func wantPauseOfOps(t *testing.T, st store.Store) {
	t.Helper()
	status, err := tenure.NewView(st, election).Status(t.Context())
	if err != nil || status.Paused == nil || status.Paused.By != "ops" {
		t.Errorf("the operator's pause has become %+v, %v", status.Paused, err)
	}
}

func TestAMoveKeepsAPauseThatComesMeanwhile(t *testing.T) {
	for _, where := range []string{"old", "new", "same"} {
		t.Run(where, func(t *testing.T) {
			atEachCommit(t, func(t *testing.T, p *pair, moveWhile func(func()) error) {
				paused := p.from
				switch where {
				case "new":
					paused = p.to
				case "same":
					p.to = p.from
				}
				_ = moveWhile(func() { pauseAsOps(t, paused) }) // a pause that comes early enough ends the move
				wantPauseOfOps(t, paused)
			})
		})
	}
}

func TestAMoveStopsALeaderThatComesMeanwhile(t *testing.T) {
	atEachCommit(t, func(t *testing.T, p *pair, moveWhile func(func()) error) {
		if err := moveWhile(func() { p.start(p.from, "old") }); err != nil || p.where() != "" {
			t.Errorf("the move returns %v, and the leader is in the store %q", err, p.where())
		}
	})
}

func TestAMoveReportsASecondLeaderThatComesMeanwhile(t *testing.T) {
	atEachCommit(t, func(t *testing.T, p *pair, moveWhile func(func()) error) {
		must(t, store.Raise(p.ctx, p.from, store.Revision(time.Now().Add(time.Hour).UnixMicro())))
		p.start(p.from, "old")
		second, two := &seat{t: t}, false
		err := moveWhile(func() {
			p.running.Go(func() { second.compete(p.ctx, p.to, "new", "new") })
			time.Sleep(time.Second) // virtual
			two = p.where() != "" && second.where() != ""
		})
		time.Sleep(5 * time.Second) // virtual
		if errors.Is(err, move.ErrTwoLeaders) != two {
			t.Errorf("two leaders: %v; the move returns %v", two, err)
		}
		if two && second.where() != "" && second.last.Token() > p.last.Token() {
			t.Error("the refused move has given the second leader the higher token, so fences lock the first one out")
		}
	})
}

func TestAMoveKeepsASuccessThatComesMeanwhile(t *testing.T) {
	atEachCommit(t, func(t *testing.T, p *pair, moveWhile func(func()) error) {
		p.job(p.from, election, errors.New("failed"))
		must(t, moveWhile(func() {
			must(t, p.move(election)) // the operator repeats the call that hangs
			if !p.job(p.to, election, nil) {
				t.Error("the job has not run in the new store")
			}
		}))
		if p.job(p.to, election, nil) {
			t.Error("the job has run again after its success")
		}
	})
}

func TestAnotherElectionMovesMeanwhile(t *testing.T) {
	atEachCommit(t, func(t *testing.T, p *pair, moveWhile func(func()) error) {
		must(t, tenure.Drain(p.ctx, p.from, "new", tenure.Reason{}))
		must(t, moveWhile(func() {
			must(t, p.move("another"))
			must(t, tenure.Undrain(p.ctx, p.to, "new"))
		}))
		if err := p.move("another"); err != nil {
			t.Errorf("the other move cannot be repeated: %v", err)
		}
		p.start(p.to, "new")
		if p.where() != "new" {
			t.Error("the move has drained the member again")
		}
	})
}

// startSlow starts a member of the old store. Its first commit with a receipt arrives only when the test calls deliver.
func (f *forgetful) startSlow() (link store.Store, deliver func()) {
	var held atomic.Bool
	onItsWay, arrive := context.WithCancel(f.t.Context())
	link = slowLink{open(f.t, f.old), func(tx store.Tx) {
		if writes(tx, keyspace.ReceiptKey(election)) && !held.Swap(true) {
			select {
			case <-onItsWay.Done():
			case <-time.After(10 * time.Minute): // virtual: the test has failed
			}
		}
	}}
	f.start(link, "old", "a")
	return link, func() {
		if !held.Load() {
			f.t.Error("the member has sent no receipt")
		}
		arrive()
		synctest.Wait()
	}
}

func TestAMemberWritesALostMarkAgainAndOthersActMeanwhile(t *testing.T) {
	for name, race := range map[string]func(f *forgetful, link store.Store, deliver func()){
		"a newcomer leads": func(f *forgetful, _ store.Store, deliver func()) {
			f.start(open(f.t, f.old), "newcomer's", "c")
			f.settles("newcomer's")
			deliver()
			f.settles("")
		},
		"an operator pauses": func(f *forgetful, _ store.Store, deliver func()) {
			pauseAsOps(f.t, f.from)
			deliver()
			wantPauseOfOps(f.t, f.from)
		},
		"an operator ends the move": func(f *forgetful, link store.Store, deliver func()) {
			f.must(tenure.Drain(f.t.Context(), f.from, "a", tenure.Reason{})) // the seat stays free
			f.must(tenure.Drain(f.t.Context(), f.from, "b", tenure.Reason{}))
			f.start(link, "old", "b") // knows the move from the handle, and writes the mark first
			f.must(tenure.NewView(f.from, election).Unpause(f.t.Context()))
			deliver()
			f.must(tenure.Undrain(f.t.Context(), f.from, "a"))
			f.settles("old")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withForgetful(t, func(t *testing.T, f *forgetful) {
				restore := f.backup()
				link, deliver := f.startSlow()
				f.move(f.from, f.to)
				restore()
				_, _ = f.from.List(t.Context(), store.Keys("a")) // notices the loss
				f.settles("")
				race(f, link, deliver)
			})
		})
	}
}

// With the receipt of the first move, members would take the end of the second one for a loss, and write its mark again.
func TestALateReceiptLeavesAMoveThatComesMeanwhile(t *testing.T) {
	withForgetful(t, func(t *testing.T, f *forgetful) {
		_, deliver := f.startSlow()
		f.markWithoutReceipt()
		f.must(tenure.NewView(f.from, election).Unpause(t.Context()))
		f.move(f.from, f.to)
		deliver()
		f.must(tenure.NewView(f.from, election).Unpause(t.Context()))
		f.settles("old")
	})
}
