package tenuretest_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/tenuretest"
)

// inArena runs f in virtual time. synctest.Test returns only if Close leaves no goroutine.
func inArena(t *testing.T, opts tenuretest.ArenaOptions, f func(*testing.T, *tenuretest.Arena)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := tenuretest.NewArenaWith(opts)
		f(t, a)
		for range 2 {
			if err := a.Close(); err != nil {
				t.Error(err)
			}
		}
	})
}

func join(t *testing.T, a *tenuretest.Arena, id string) *tenuretest.Node {
	t.Helper()
	n, err := a.Join(t.Context(), tenure.Options{ID: id})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func campaign(t *testing.T, n *tenuretest.Node) *tenure.Leadership {
	t.Helper()
	l, err := n.Campaign(t.Context(), "x", tenure.CampaignOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// tales returns the events of the given kinds as text, without their times.
func tales(a *tenuretest.Arena, kinds ...tenuretest.Kind) []string {
	var all []string
	for _, e := range a.History().Events() {
		if slices.Contains(kinds, e.Kind) {
			all = append(all, strings.TrimSpace(e.Member+" "+e.String()))
		}
	}
	return all
}

func mustTell(t *testing.T, a *tenuretest.Arena, want []string, kinds ...tenuretest.Kind) {
	t.Helper()
	if got := tales(a, kinds...); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestAnArenaMissesNothingThatIsCompactedAtOnce(t *testing.T) {
	t.Parallel()
	for range 5000 { // only a few attempts come between the recorder's list and its watch
		a := tenuretest.NewArena()
		tx := store.Tx{Then: []store.Op{store.Put("somebody", nil, store.NoLease)}}
		if _, err := a.Store().Commit(t.Context(), tx); err != nil {
			t.Fatal(err)
		}
		a.Store().(*memstore.Store).Compact(1 << 62)
		if err := a.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAnArenaRecordsWhatHappens(t *testing.T) {
	inArena(t, tenuretest.ArenaOptions{}, func(t *testing.T, a *tenuretest.Arena) {
		n, other := join(t, a, "a"), join(t, a, "b")
		a.Observe("eve", "x", nil)
		synctest.Wait()
		errWork := errors.New("enough")
		err := n.Lead(t.Context(), "x", func(ctx context.Context, term tenure.Term) error {
			if err := n.Write(ctx, term.(*tenure.Leadership), "key"); err != nil {
				t.Error(err)
			}
			go func() {
				_ = other.Lead(t.Context(), "x", func(ctx context.Context, _ tenure.Term) error {
					<-ctx.Done()
					return nil
				}, tenure.LeadOptions{})
			}()
			synctest.Wait()
			return errWork
		}, tenure.LeadOptions{})
		if !errors.Is(err, errWork) {
			t.Errorf("got %v", err)
		}
		synctest.Wait()
		mustTell(t, a, []string{
			"eve observes x", "eve sees nobody lead x, at revision 2", "eve sees a lead x, token 3", "eve sees b lead x, token 6",
		}, tenuretest.Observing, tenuretest.ObservedNone, tenuretest.ObservedLeader)
		if err := a.Check(tenuretest.Expect{}); err != nil {
			t.Error(err)
		}
		if err := a.Close(); err != nil {
			t.Error(err)
		}
		if err := a.Check(tenuretest.Expect{Finished: true}); err != nil {
			t.Error(err)
		}
		mustTell(t, a, []string{"a wants x", "b wants x", "a no longer wants x", "b no longer wants x"}, tenuretest.Wanted, tenuretest.Unwanted)
		mustTell(t, a, []string{
			"a begins to work in x, token 3", "a stops working in x, token 3: enough",
			"b begins to work in x, token 6", "b stops working in x, token 6",
		}, tenuretest.WorkBegan, tenuretest.WorkReturned)
		mustTell(t, a, []string{
			"a the seat of x is a's, token 3", "b the seat of x is b's, token 6",
		}, tenuretest.SeatTaken)
		if freed := tales(a, tenuretest.SeatFreed); len(freed) != 1 || strings.Contains(freed[0], "expired") {
			t.Errorf("freed %q", freed)
		}
		// The end of a's term may be recorded after b's election.
		mustTell(t, a, []string{"a is elected in x, token 3", "b is elected in x, token 6"}, tenuretest.Elected)
		mustTell(t, a, []string{"a ends its term in x, token 3: tenure: resigned", "b ends its term in x, token 6: tenure: member closed"}, tenuretest.Ended)
		if wrote := tales(a, tenuretest.Wrote); len(wrote) != 1 || wrote[0] != "a wrote in x, token 3, at revision 4" {
			t.Errorf("wrote %q", wrote)
		}
		if told := tales(a, tenuretest.Confirmed); len(told) != 1 || told[0] != "a was told that it wrote in x, token 3, at revision 4" {
			t.Errorf("confirmed %q", told)
		}
	})
}

// Every kind of fault has the documented effect on a leader, and is recorded.
func TestFaultsAreRecordedAndMeetALeader(t *testing.T) {
	t.Parallel()
	const patience = 30 * time.Second
	for text, tt := range map[string]struct {
		begin func(*tenuretest.Link) func()
		lost  bool // the term ends
	}{
		"partition":       {(*tenuretest.Link).Partition, true},
		"delay":           {func(l *tenuretest.Link) func() { return l.Delay(20 * time.Second) }, true},
		"failing calls":   {func(l *tenuretest.Link) func() { return l.Fail(faultstore.OpRenew) }, true},
		"lost replies":    {func(l *tenuretest.Link) func() { return l.LoseReplies(faultstore.OpRenew, 100) }, true},
		"late effects":    {func(l *tenuretest.Link) func() { return l.LateEffects(faultstore.OpRenew, 1, time.Second) }, false},
		"stalled watches": {(*tenuretest.Link).StallWatches, false},
		"broken watches":  {(*tenuretest.Link).BreakWatches, false},
		"something else": {func(l *tenuretest.Link) func() {
			return l.Inject("something else", faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpList})
		}, true},
	} {
		t.Run(text, func(t *testing.T) {
			inArena(t, tenuretest.ArenaOptions{}, func(t *testing.T, a *tenuretest.Arena) {
				n := join(t, a, "a")
				l := campaign(t, n)
				synctest.Wait()
				end := tt.begin(n.Link)
				if text == "stalled watches" { // the watches need an event to hold back
					if _, err := a.Store().Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("leaders/y", nil, 0)}}); err != nil {
						t.Fatal(err)
					}
				}
				a.Pass(patience)
				end()
				end()
				if l.Held() == tt.lost {
					t.Errorf("held: %v (%v)", l.Held(), l.Cause())
				}
				mustTell(t, a, []string{"a fault began: " + text, "a fault ended: " + text}, tenuretest.FaultBegan, tenuretest.FaultEnded)
				if hits := a.Hits(); hits[text] != 1 || len(hits) != 1 {
					t.Errorf("met a leader: %v", hits)
				}
				if err := a.Check(tenuretest.Expect{}); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func TestAFaultThatMeetsNoLeaderIsNotCounted(t *testing.T) {
	inArena(t, tenuretest.ArenaOptions{}, func(t *testing.T, a *tenuretest.Arena) {
		n := join(t, a, "a")
		n.Partition()
		a.Pass(time.Minute)
		if hits := a.Hits(); len(hits) != 0 {
			t.Errorf("met a leader: %v", hits)
		}
		a.Heal()
		mustTell(t, a, []string{"a fault began: partition", "a fault ended: partition", "faults over"},
			tenuretest.FaultBegan, tenuretest.FaultEnded, tenuretest.FaultsOver)
	})
}

// For all others a crashed member is dead, and it is no longer a candidate. It can be started
// again under its name while the test still uses the old member.
func TestACrashedMemberIsReplacedByItsRestart(t *testing.T) {
	inArena(t, tenuretest.ArenaOptions{}, func(t *testing.T, a *tenuretest.Arena) {
		n := join(t, a, "a")
		l := campaign(t, n)
		n.Crash()
		n.Crash()
		crashed := time.Now()
		again := join(t, a, "a")
		if after := time.Since(crashed); (after - tenure.DefaultTTL).Abs() > time.Second {
			t.Errorf("the restart has joined after %v", after)
		}
		second := campaign(t, again)
		a.Heal() // this does not end a crash
		a.Pass(time.Minute)
		if l.Held() || !second.Held() || n.Healthy() == nil {
			t.Errorf("held: %v, %v; healthy: %v", l.Held(), second.Held(), n.Healthy())
		}
		mustTell(t, a, []string{"a wants x", "a no longer wants x", "a wants x"}, tenuretest.Wanted, tenuretest.Unwanted)
		mustTell(t, a, []string{"a fault began: crash", "a fault ended: crash"}, tenuretest.FaultBegan, tenuretest.FaultEnded)
		if err := a.Check(tenuretest.Expect{Progress: time.Second}); err != nil {
			t.Error(err)
		}
		if a.Hits()["crash"] != 1 {
			t.Errorf("met a leader: %v", a.Hits())
		}
	})
}

// If a function overruns, the member gives its seat up if ReleaseOverrun is set. The history
// has that event even if the store cannot be reached.
func TestAFunctionThatOverrunsGivesUp(t *testing.T) {
	for _, c := range []struct{ release, cut bool }{{true, false}, {true, true}, {false, false}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			inArena(t, tenuretest.ArenaOptions{}, func(t *testing.T, a *tenuretest.Arena) {
				n := join(t, a, "a")
				ctx, cancel := context.WithCancel(t.Context())
				stop := make(chan struct{})
				done := make(chan struct{})
				go func() {
					defer close(done)
					_ = n.Lead(ctx, "x", func(context.Context, tenure.Term) error { <-stop; return nil },
						tenure.LeadOptions{DrainTimeout: time.Second, ReleaseOverrun: c.release})
				}()
				synctest.Wait()
				if c.cut {
					n.Partition()
				}
				cancel()
				a.Pass(2 * time.Second)
				if gave := len(tales(a, tenuretest.GaveUp)) == 1; gave != c.release {
					t.Errorf("gave up: %v", gave)
				}
				close(stop)
				<-done
			})
		})
	}
}

// The seat's history must distinguish the end of a lease from a release: after the end of a
// lease, another function may begin before the old one has returned.
func TestTheEndOfALeaseIsToldFromARelease(t *testing.T) {
	inArena(t, tenuretest.ArenaOptions{}, func(t *testing.T, a *tenuretest.Arena) {
		n := join(t, a, "a")
		if err := campaign(t, n).Resign(t.Context()); err != nil {
			t.Fatal(err)
		}
		campaign(t, n)
		n.Crash()
		a.Pass(time.Minute)
		mustTell(t, a, []string{
			"a the seat of x is no longer a's, at revision 3",
			"a the seat of x is no longer a's, at revision 5: tenure: session expired",
		}, tenuretest.SeatFreed)
	})
}

// slow is a store whose watches are faster than its replies.
type slow struct {
	*memstore.Store
	open *int // handles
}

func (s slow) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	defer time.Sleep(100 * time.Millisecond) // virtual time
	return s.Store.Commit(ctx, tx)
}

func (s slow) Close() error {
	*s.open--
	return s.Store.Close()
}

// An arena over another store closes all handles that it has opened. It recognizes a release
// even if the watch shows it before the reply arrives.
func TestAnArenaOverAnotherStore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st, open := memstore.New(), 0
		a := tenuretest.NewArenaWith(tenuretest.ArenaOptions{Open: func() store.Store {
			open++
			return slow{st.Open(), &open}
		}})
		if err := campaign(t, join(t, a, "a")).Resign(t.Context()); err != nil {
			t.Fatal(err)
		}
		campaign(t, join(t, a, "b"))
		if err := a.Check(tenuretest.Expect{}); err != nil {
			t.Error(err)
		}
		if l, err := a.Store().List(t.Context(), store.Keys("leaders/x")); err != nil || len(l.Entries) != 1 {
			t.Errorf("the seat: %+v, %v", l, err)
		}
		if freed := tales(a, tenuretest.SeatFreed); len(freed) != 1 || strings.Contains(freed[0], "expired") {
			t.Errorf("freed %q", freed)
		}
		if err := a.Close(); err != nil {
			t.Error(err)
		}
		if open != 0 {
			t.Errorf("%d handles are open", open)
		}
	})
}

// WriteAnyway does not check the clock, so only the guard can refuse the write.
func TestWriteAnywayIsDecidedByTheGuard(t *testing.T) {
	inArena(t, tenuretest.ArenaOptions{}, func(t *testing.T, a *tenuretest.Arena) {
		n := join(t, a, "a")
		l := campaign(t, n)
		if took, err := n.WriteAnyway(t.Context(), l, "key"); !took || err != nil {
			t.Errorf("in office: %v, %v", took, err)
		}
		if err := l.Resign(t.Context()); err != nil {
			t.Fatal(err)
		}
		if took, err := n.WriteAnyway(t.Context(), l, "key"); took || err != nil {
			t.Errorf("out of office: %v, %v", took, err)
		}
		if err := a.Check(tenuretest.Expect{}); err != nil {
			t.Error(err)
		}
		if n := len(tales(a, tenuretest.Wrote)); n != 1 {
			t.Errorf("%d writes", n)
		}
	})
}

// The user's own callbacks are called, and Join needs no ID.
func TestJoinKeepsTheTraceOfTheUser(t *testing.T) {
	inArena(t, tenuretest.ArenaOptions{}, func(t *testing.T, a *tenuretest.Arena) {
		var told []string
		tell := func(what string) { told = append(told, what) }
		n, err := a.Join(t.Context(), tenure.Options{TTL: time.Second, Trace: &tenure.Trace{
			SessionStarted: func(tenure.SessionInfo) { tell("session") },
			SessionLost:    func(tenure.SessionInfo, error) { tell("lost") },
			Elected:        func(tenure.TermInfo) { tell("elected") },
			Ended:          func(tenure.TermInfo, error) { tell("ended") },
			Overrun:        func(tenure.TermInfo, time.Duration) { tell("overrun") },
		}})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_ = n.Lead(ctx, "x", func(ctx context.Context, _ tenure.Term) error {
			<-ctx.Done()
			time.Sleep(time.Minute) // virtual time
			return nil
		}, tenure.LeadOptions{DrainTimeout: time.Second})
		n.Partition()
		a.Pass(time.Minute)
		a.Heal()
		a.Pass(time.Minute)
		if err := a.Close(); err != nil {
			t.Error(err)
		}
		if want := []string{"session", "elected", "ended", "overrun", "lost", "session"}; n.ID() != "m1" || !slices.Equal(told, want) {
			t.Errorf("%s was told %q, want %q", n.ID(), told, want)
		}
	})
}

// brief reports leases as twice as long as they are.
type brief struct{ store.Store }

func (b brief) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	l, err := b.Store.Grant(ctx, ttl/2)
	l.TTL = ttl
	return l, err
}

func (b brief) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	d, err := b.Store.Renew(ctx, id)
	return 2 * d, err
}

// The arena takes a sample when a seat changes hands, so a test need not do so.
func TestAnArenaFindsTwoHolders(t *testing.T) {
	wrap := func(st store.Store) store.Store { return brief{st} }
	for _, quiet := range []bool{false, true} {
		t.Run(fmt.Sprint(quiet), func(t *testing.T) {
			inArena(t, tenuretest.ArenaOptions{Wrap: wrap, Quiet: quiet}, func(t *testing.T, a *tenuretest.Arena) {
				n, other := join(t, a, "a"), join(t, a, "b")
				campaign(t, n)
				n.Partition()
				campaign(t, other)
				if quiet {
					a.Sample()
				}
				a.Sample()
				var v *tenuretest.Violation
				if err := a.Check(tenuretest.Expect{}); !errors.As(err, &v) || v.Rule != tenuretest.OneHolder {
					t.Errorf("got %v", err)
				}
			})
		})
	}
}

// An observer that has ended reports why. A slow observer delays no other member or observer.
func TestObservers(t *testing.T) {
	inArena(t, tenuretest.ArenaOptions{}, func(t *testing.T, a *tenuretest.Arena) {
		n := join(t, a, "a")
		slow := a.Observe("slow", "x", func(tenure.Event) { time.Sleep(time.Hour) }) // virtual time
		fast := a.Observe("fast", "x", nil)
		synctest.Wait()
		start := time.Now()
		for range 3 {
			if err := campaign(t, n).Resign(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		if d := time.Since(start); d > 0 {
			t.Errorf("three terms took %v", d)
		}
		if last, err := fast.Last(); last.Kind != tenure.Vacant || last.Revision == 1 || err != nil {
			t.Errorf("fast: %v, %v", last, err)
		}
		if last, err := slow.Last(); last.Revision != 1 || err != nil {
			t.Errorf("slow: %v, %v", last, err)
		}
		time.Sleep(10 * time.Hour) // virtual time
		if err := a.Check(tenuretest.Expect{}); err != nil {
			t.Error(err)
		}
		if n := len(tales(a, tenuretest.ObservedLeader)); n != 6 {
			t.Errorf("%d leaders seen, want 6", n)
		}
		fast.Stop()
		if _, err := fast.Last(); !errors.Is(err, context.Canceled) {
			t.Errorf("stopped: %v", err)
		}
	})
}

// late is a store whose watches lag behind the replies to commits, as those of a server can.
type late struct{ store.Store }

func (s late) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return func(yield func(store.Changes, error) bool) {
		for ch, err := range s.Store.Watch(ctx, prefix, after) {
			time.Sleep(100 * time.Microsecond) // that late
			if !yield(ch, err) {
				return
			}
		}
	}
}

// Members need not stop for a check: a write that the recorder has not read yet is no violation.
func TestAnArenaIsCheckedWhileMembersWrite(t *testing.T) {
	t.Parallel()
	st := memstore.New()
	a := tenuretest.NewArenaWith(tenuretest.ArenaOptions{Open: func() store.Store { return late{st.Open()} }})
	n := join(t, a, "a")
	l := campaign(t, n)
	ctx, cancel := context.WithCancel(t.Context())
	written := make(chan struct{})
	go func() {
		defer close(written)
		for range 1000 { // a check takes longer with each of them
			_ = n.Write(ctx, l, "key") // the last one may be cancelled
		}
	}()
	for range 50 {
		if err := a.Check(tenuretest.Expect{}); err != nil {
			t.Error(err)
			break
		}
	}
	cancel()
	<-written
	if err := a.Close(); err != nil {
		t.Error(err)
	}
}

func TestACrashedLinkIsNoCandidate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		arena := tenuretest.NewArena()
		defer arena.Close()
		arena.History().Record(tenuretest.Event{Kind: tenuretest.Wanted, Member: "a", Election: "x"})
		arena.Link("a").Crash()
		arena.Heal()
		arena.Pass(time.Minute)
		if err := arena.Check(tenuretest.Expect{Progress: time.Second}); err != nil {
			t.Error(err)
		}
	})
}
