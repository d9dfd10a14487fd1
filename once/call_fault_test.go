package once_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// writes matches the requests that write a record with this state.
func writes(state once.State) func(faultstore.Call) bool {
	return func(c faultstore.Call) bool {
		for _, op := range c.Tx.Then {
			if strings.HasPrefix(op.Key, "data/once/") && strings.Contains(string(op.Value), `"state":"`+string(state)+`"`) {
				return true
			}
		}
		return false
	}
}

// TestAReplyIsLost checks that a run is recorded once and reported correctly, although nobody knows
// whether the first request took effect.
func TestAReplyIsLost(t *testing.T) {
	t.Parallel()
	broken := errors.New("disk full")
	for _, state := range []once.State{once.Running, once.Done, once.Failed} {
		for name, f := range map[string]faultstore.Fault{
			"lost reply":  {Kind: faultstore.LoseReply},
			"late effect": {Kind: faultstore.Late, Delay: 500 * time.Millisecond},
			"conflict":    {Kind: faultstore.Fail, Err: store.ErrConflict},
		} {
			t.Run(string(state)+" "+name, func(t *testing.T) {
				bubble(t, func(t *testing.T, a, _, _ *host) {
					var j journal
					f.Count, f.Ops, f.Match, f.Name = 1, faultstore.OpCommit, writes(state), "met"
					a.Inject(f)
					ends, err := once.Done, error(nil)
					if state == once.Failed {
						ends, err = state, broken
					}
					if r, got := a.do(t.Context(), j.work("a", time.Second, err)); !errors.Is(got, err) || r.State != ends {
						t.Errorf("%+v, %v", r, got)
					}
					pass(time.Minute) // late effects come
					j.expect(t, "a")
					expectRecord(t, a, ends, "a")
					if a.Hits("met") != 1 {
						t.Error("the fault has met no request")
					}
				})
			})
		}
	}
}

// TestAPausedHostCannotBegin checks a host that is stopped when it was about to begin. Its request
// comes while another host runs the job for another time.
func TestAPausedHostCannotBegin(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		stopped := make(chan struct{})
		a.Inject(faultstore.Fault{Kind: faultstore.Late, Delay: time.Minute, Count: 1, Match: writes(once.Running), OnHit: func(faultstore.Call) {
			close(stopped)
		}})
		ended := make(chan error)
		go func() {
			_, err := a.do(t.Context(), j.work("a", time.Second, nil))
			ended <- err
		}()
		<-stopped
		resume := a.Inject(faultstore.Fault{Kind: faultstore.Partition})
		b.opts.Clock = off(time.Hour)
		if r, err := b.do(t.Context(), j.work("b", 5*time.Minute, nil)); err != nil || r.State != once.Done {
			t.Errorf("%+v, %v", r, err)
		}
		expectRecord(t, b, once.Done, "b") // and no other
		resume()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		j.expect(t, "b a")
	})
}

// TestAPausedHostCannotRecord checks a host that is stopped after the job and before the record. Its
// request comes when another host has done the job.
func TestAPausedHostCannotRecord(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		stopped := make(chan struct{})
		resume := a.Inject(faultstore.Fault{Kind: faultstore.Late, Delay: time.Minute, Count: 1, Match: writes(once.Done), OnHit: func(faultstore.Call) {
			close(stopped)
		}})
		defer resume()
		ended := make(chan once.Record)
		go func() {
			r, err := a.do(t.Context(), j.work("a", time.Second, nil))
			if err != nil {
				t.Error(err)
			}
			ended <- r
		}()
		<-stopped
		cut := a.Inject(faultstore.Fault{Kind: faultstore.Partition})
		if r, err := b.do(t.Context(), j.work("b", time.Second, nil)); err != nil || r.Member != "b" {
			t.Errorf("%+v, %v", r, err)
		}
		pass(2 * time.Minute)
		cut()
		if r := <-ended; r.Member != "b" {
			t.Errorf("the paused host reports %+v", r)
		}
		j.expect(t, "a b")
		expectRecord(t, b, once.Done, "b")
	})
}

// TestAnOutageAfterTheJob checks that a host records its run later, if no other has begun.
func TestAnOutageAfterTheJob(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		var j journal
		a.Inject(faultstore.Fault{Kind: faultstore.Fail, Match: writes(once.Done), Count: 1, OnHit: func(faultstore.Call) {
			go func() {
				defer a.Inject(faultstore.Fault{Kind: faultstore.Partition})()
				pass(time.Minute) // the session ends
			}()
		}})
		if r, err := a.do(t.Context(), j.work("a", time.Second, nil)); err != nil || r.State != once.Done {
			t.Errorf("%+v, %v", r, err)
		}
		j.expect(t, "a")
		expectRecord(t, a, once.Done, "a")
	})
}

// TestTheEndOfTheContext checks a job that is told to stop. Many functions return nil then, although
// they have not done their work.
func TestTheEndOfTheContext(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, errors.New("shutdown"))
		defer cancel()
		r, err := a.do(ctx, func(ctx context.Context, _ once.Run) error {
			<-ctx.Done()
			return nil
		})
		if err == nil || !strings.Contains(err.Error(), "shutdown") || r.State != once.Lost {
			t.Errorf("%+v, %v", r, err)
		}
		var j journal
		if r, err := b.do(t.Context(), j.work("b", time.Second, nil)); err != nil || r.State != once.Done {
			t.Errorf("%+v, %v", r, err)
		}
		j.expect(t, "b")
	})
}

// TestTheEndOfTheContextAfterTheJob checks that a job that is done is recorded, although its process
// was told to stop in that moment.
func TestTheEndOfTheContextAfterTheJob(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		a.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: 100 * time.Millisecond, Match: writes(once.Done), OnHit: func(faultstore.Call) { cancel() }})
		var j journal
		if r, err := a.do(ctx, j.work("a", time.Second, nil)); err != nil || r.State != once.Done {
			t.Errorf("%+v, %v", r, err)
		}
		expectRecord(t, a, once.Done, "a")
	})
}

func TestAPanicIsAFailure(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		_, err := a.do(t.Context(), func(context.Context, once.Run) error { panic("no map") })
		if _, ok := errors.AsType[*tenure.PanicError](err); !ok {
			t.Errorf("got %v", err)
		}
		var j journal
		if r, err := b.do(t.Context(), j.work("b", 0, nil)); err != nil || r.State != once.Failed || !strings.Contains(r.Error, "no map") {
			t.Errorf("%+v, %v", r, err)
		}
		j.expect(t, "")
	})
}

// TestTheJobHasNotBegunInTime checks hosts that wait for a run of an earlier time, and for a store.
func TestTheJobHasNotBegunInTime(t *testing.T) {
	t.Run("the last run goes on", func(t *testing.T) {
		bubble(t, func(t *testing.T, a, b, c *host) {
			var j journal
			first := make(chan error)
			go func() {
				_, err := a.do(t.Context(), j.work("a", 150*time.Minute, nil))
				first <- err
			}()
			pass(time.Hour)
			_, err := b.do(t.Context(), j.work("missed", 0, nil))
			if !errors.Is(err, once.ErrMissed) || !strings.Contains(err.Error(), " on a has not ended") || time.Since(time.Now().Truncate(time.Hour)) != 0 {
				t.Errorf("%v: %v", time.Now(), err)
			}
			if r, err := c.do(t.Context(), j.work("c", 0, nil)); err != nil || r.Member != "c" {
				t.Errorf("%+v, %v", r, err)
			}
			if err := <-first; err != nil {
				t.Error(err)
			}
			j.expect(t, "a c")
		})
	})
	t.Run("the store is away", func(t *testing.T) {
		bubble(t, func(t *testing.T, a, _, _ *host) {
			a.Inject(faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpAll})
			a.opts.WaitTimeout = time.Minute
			began := time.Now()
			_, err := a.do(t.Context(), nothing)
			if !errors.Is(err, once.ErrMissed) || !errors.Is(err, store.ErrUnavailable) || time.Since(began) != time.Minute {
				t.Errorf("after %v: %v", time.Since(began), err)
			}
		})
	})
	t.Run("the election is paused", func(t *testing.T) {
		bubble(t, func(t *testing.T, a, _, _ *host) {
			if err := tenure.NewView(a, "nightly").Pause(t.Context(), tenure.Reason{By: "ops", Why: "new disks"}); err != nil {
				t.Fatal(err)
			}
			_, err := a.do(t.Context(), nothing)
			if !errors.Is(err, once.ErrMissed) || !strings.HasSuffix(err.Error(), "paused by ops: new disks") {
				t.Error(err)
			}
		})
	})
	t.Run("the election is paused after the job", func(t *testing.T) {
		bubble(t, func(t *testing.T, a, b, _ *host) {
			var j journal
			done := make(chan error)
			go func() {
				_, err := a.do(t.Context(), j.work("a", time.Minute, nil))
				done <- err
			}()
			pass(time.Second)
			if err := tenure.NewView(b, "nightly").Pause(t.Context(), tenure.Reason{}); err != nil {
				t.Fatal(err)
			}
			b.opts.WaitTimeout = 10 * time.Minute
			if r, err := b.do(t.Context(), j.work("b", 0, nil)); err != nil || r.Member != "a" {
				t.Errorf("%+v, %v", r, err)
			}
			if err := <-done; err != nil {
				t.Error(err)
			}
		})
	})
}

func TestALeaderBeginsNoRunAfterItsWaitTimeout(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		a.opts.Member.TTL = 10 * time.Second
		a.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: 2 * time.Second, Count: 1, Match: func(c faultstore.Call) bool {
			return slices.ContainsFunc(c.Tx.Then, func(op store.Op) bool { return op.Key == keyspace.SeatKey("nightly") })
		}})
		a.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: 2 * time.Second, Match: func(c faultstore.Call) bool {
			return slices.Contains(c.Query.Prefixes, "data/once/nightly/") && !slices.Contains(c.Query.Prefixes, keyspace.CandidatesOf("nightly"))
		}})
		a.opts.WaitTimeout = time.Second
		if r, err := a.do(t.Context(), nothing); !errors.Is(err, once.ErrMissed) {
			t.Errorf("the job is %q after the wait timeout: %v", r.State, err)
		}
	})
}

// freezingError stops each goroutine that examines it for a lost lease, until a time. As the reply to a renewal, it stops the one that ends terms.
type freezingError struct{ until time.Time }

func (freezingError) Error() string { return "frozen" }

func (e freezingError) Is(target error) bool {
	if errors.Is(target, store.ErrLeaseNotFound) {
		pass(time.Until(e.until))
	}
	return target == store.ErrUnavailable
}

// After a freeze, the job can find its term over before the member has ended the context.
func TestAThawedHostRepeatsARunThatHasNoticedTheLossFirst(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		r, err := a.do(t.Context(), func(ctx context.Context, r once.Run) error {
			if r.Try > 1 {
				return nil
			}
			a.Inject(faultstore.Fault{Ops: faultstore.OpRenew, Count: 5, Err: freezingError{time.Now().Add(3 * time.Second)}}) // one heartbeat
			pass(2 * time.Second)
			if r.Term.Held() || ctx.Err() != nil {
				t.Error("the member is not frozen")
			}
			return once.ErrLost
		})
		if err != nil || r.State != once.Done {
			t.Errorf("the job is %s, and the call has given up: %v", r.State, err)
		}
	})
}

func nothing(context.Context, once.Run) error { return nil }
