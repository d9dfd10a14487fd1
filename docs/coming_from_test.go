package docs_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

// The Examples of docs/coming-from/etcd-concurrency.md that are not in example_test.go.

// revokeSession ends a member's session, as "etcdctl lease revoke" would.
func revokeSession(ctx context.Context, st store.Store, member string) {
	l, err := st.List(ctx, store.Keys("members/"+member))
	if err != nil {
		log.Fatal(err)
	}
	if err := st.Revoke(ctx, l.Entries[0].Lease); err != nil {
		log.Fatal(err)
	}
}

// The TTL is a duration. The context given to Join bounds the call, and nothing
// after it.
func Example_sessionOptions() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	sessions := make(chan tenure.SessionInfo, 1)
	m, err := tenure.Join(ctx, st, tenure.Options{
		ID:    "a",
		TTL:   15 * time.Second,
		Trace: &tenure.Trace{SessionStarted: func(s tenure.SessionInfo) { sessions <- s }},
	})
	if err != nil {
		log.Fatal(err)
	}
	defer m.Close()
	session := <-sessions
	fmt.Println("a lease of", session.TTL)

	if _, err := m.Campaign(ctx, "jobs", tenure.CampaignOptions{}); err != nil {
		log.Fatal(err)
	}
	leader, _, err := tenure.NewView(st, "jobs").Read(ctx)
	fmt.Println("the leader's:", leader.Session == session.ID, err)

	over, cancel := context.WithCancel(ctx)
	cancel()
	_, err = tenure.Join(over, st, tenure.Options{ID: "b"})
	fmt.Println(err)
	// Output:
	// a lease of 15s
	// the leader's: true <nil>
	// join: context canceled
}

// The end of a session ends its terms, each with a cause. The member makes a new
// session by itself, and Lead waits to be elected again.
func Example_sessionLost() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{ID: "a"})
	if err != nil {
		log.Fatal(err)
	}
	defer m.Close()

	terms := 0
	err = m.Lead(ctx, "jobs", func(ctx context.Context, t tenure.Term) error {
		if terms++; terms == 2 {
			fmt.Println("leading again:", t.Held(), m.Healthy())
			return nil
		}
		revokeSession(ctx, st, "a")
		<-ctx.Done()
		fmt.Println("held:", t.Held(), "lost:", errors.Is(context.Cause(ctx), tenure.ErrLost))
		return ctx.Err()
	}, tenure.LeadOptions{})
	fmt.Println(err)
	// Output:
	// held: false lost: true
	// leading again: true <nil>
	// <nil>
}

// Close lets the function return first, and then passes the seat on.
func Example_closeDrains() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	a, err := tenure.Join(ctx, st, tenure.Options{ID: "a"})
	if err != nil {
		log.Fatal(err)
	}
	b, err := tenure.Join(ctx, st, tenure.Options{ID: "b"})
	if err != nil {
		log.Fatal(err)
	}
	defer b.Close()

	var leads sync.WaitGroup
	begun := make(chan struct{})
	leads.Go(func() {
		_ = a.Lead(ctx, "jobs", func(ctx context.Context, _ tenure.Term) error {
			close(begun)
			<-ctx.Done()
			fmt.Println("a stops:", context.Cause(ctx))
			return nil
		}, tenure.LeadOptions{})
	})
	<-begun
	leads.Go(func() {
		_ = b.Lead(ctx, "jobs", func(context.Context, tenure.Term) error {
			fmt.Println("b leads")
			return nil
		}, tenure.LeadOptions{})
	})
	if err := a.Close(); err != nil {
		log.Fatal(err)
	}
	leads.Wait()
	// Output:
	// a stops: tenure: member closed
	// b leads
}

// No election lies under another, whatever their names.
func Example_electionNames() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{ID: "a"})
	if err != nil {
		log.Fatal(err)
	}
	defer m.Close()

	for _, name := range []string{"shards", "shards/7", "shards/"} {
		term, err := m.Campaign(ctx, name, tenure.CampaignOptions{})
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(term.Election(), term.Held())
	}
	// Output:
	// shards true
	// shards/7 true
	// shards/ true
}

// A campaign whose context has ended leaves nothing in line.
func Example_campaignGivenUp() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	a, err := tenure.Join(ctx, st, tenure.Options{ID: "a"})
	if err != nil {
		log.Fatal(err)
	}
	defer a.Close()
	b, err := tenure.Join(ctx, st, tenure.Options{ID: "b"})
	if err != nil {
		log.Fatal(err)
	}
	defer b.Close()
	if _, err := a.Campaign(ctx, "jobs", tenure.CampaignOptions{}); err != nil {
		log.Fatal(err)
	}

	short, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
	defer cancel()
	_, err = b.Campaign(short, "jobs", tenure.CampaignOptions{})
	fmt.Println(err)
	candidates, err := tenure.NewView(st, "jobs").Candidates(ctx)
	for _, c := range candidates {
		fmt.Println(c.Member, c.State)
	}
	fmt.Println(err)
	// Output:
	// campaign "jobs": context deadline exceeded
	// a leading
	// <nil>
}

// One member cannot lead one election twice.
func Example_campaignTwice() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{ID: "a"})
	if err != nil {
		log.Fatal(err)
	}
	defer m.Close()

	for range 2 {
		_, err = m.Campaign(ctx, "jobs", tenure.CampaignOptions{})
		fmt.Println(err, errors.Is(err, tenure.ErrAlreadyCandidate))
	}
	// Output:
	// <nil> false
	// campaign "jobs": tenure: already a candidate true
}

// A member whose session ends while it waits makes a new one and goes on
// waiting. What Campaign returns is held.
func Example_sessionLostWhileWaiting() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	a, err := tenure.Join(ctx, st, tenure.Options{ID: "a"})
	if err != nil {
		log.Fatal(err)
	}
	defer a.Close()
	b, err := tenure.Join(ctx, st, tenure.Options{ID: "b"})
	if err != nil {
		log.Fatal(err)
	}
	defer b.Close()
	first, err := a.Campaign(ctx, "jobs", tenure.CampaignOptions{})
	if err != nil {
		log.Fatal(err)
	}

	done := make(chan struct{})
	go func() {
		defer close(done)
		term, err := b.Campaign(ctx, "jobs", tenure.CampaignOptions{})
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println("b leads:", term.Held(), term.Verify(ctx))
	}()
	bothInLine(ctx, tenure.NewView(st, "jobs"))
	revokeSession(ctx, st, "b")
	_ = first.Resign(ctx)
	<-done
	// Output: b leads: true <nil>
}

// bothInLine waits until an election has a leader and one who waits.
func bothInLine(ctx context.Context, view *tenure.View) {
	for {
		candidates, err := view.Candidates(ctx)
		if err != nil {
			log.Fatal(err)
		}
		if len(candidates) == 2 {
			return
		}
		time.Sleep(time.Millisecond) // polls: a view does not tell of candidates
	}
}

// A Resign that the store does not answer ends the term all the same. The member
// goes on with the hand-over; there is nothing to repeat.
func Example_resignUnanswered() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	cut := faultstore.New(st.Open())
	defer cut.Close()
	a, err := tenure.Join(ctx, cut, tenure.Options{ID: "a"})
	if err != nil {
		log.Fatal(err)
	}
	defer a.Close()
	b, err := tenure.Join(ctx, st, tenure.Options{ID: "b"})
	if err != nil {
		log.Fatal(err)
	}
	defer b.Close()
	term, err := a.Campaign(ctx, "jobs", tenure.CampaignOptions{})
	if err != nil {
		log.Fatal(err)
	}

	heal := cut.Inject(faultstore.Fault{Kind: faultstore.Partition})
	short, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
	defer cancel()
	fmt.Println(term.Resign(short))
	fmt.Println("held:", term.Held())
	heal()

	next, err := b.Campaign(ctx, "jobs", tenure.CampaignOptions{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(next.Member(), "leads")
	// Output:
	// resign "jobs": context deadline exceeded
	// held: false
	// b leads
}

// That nobody leads is not an error.
func ExampleView_Read() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{ID: "a", Endpoint: "10.0.0.1:80"})
	if err != nil {
		log.Fatal(err)
	}
	defer m.Close()

	view := tenure.NewView(st, "jobs")
	for range 2 {
		leader, ok, err := view.Read(ctx)
		fmt.Printf("%v %v %q %q\n", ok, err, leader.Member, leader.Endpoint)
		if ok {
			return
		}
		if _, err := m.Campaign(ctx, "jobs", tenure.CampaignOptions{}); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// false <nil> "" ""
	// true <nil> "a" "10.0.0.1:80"
}

// Where the store has forgotten what happened, Observe says so, and goes on from
// the present state.
func Example_observeGap() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{ID: "a"})
	if err != nil {
		log.Fatal(err)
	}
	defer m.Close()

	for ev, err := range tenure.NewView(st, "jobs").Observe(ctx) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(ev.Kind)
		switch ev.Kind {
		case tenure.Vacant: // three terms, of which this loop hears nothing
			for i := range 3 {
				term, err := m.Campaign(ctx, "jobs", tenure.CampaignOptions{})
				if err != nil {
					log.Fatal(err)
				}
				if i < 2 {
					_ = term.Resign(ctx)
				}
				st.Compact(term.Token())
			}
		case tenure.Elected:
			return
		}
	}
	// Output:
	// vacant
	// gap
	// elected
}

// A token is above those of all earlier terms, whoever held them.
func Example_tokensRise() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()

	var last tenure.Token
	for _, id := range []string{"a", "b", "a"} {
		err := leadOnce(ctx, st, id, func(t tenure.Term) {
			fmt.Println(id, t.Token() > last)
			last = t.Token()
		})
		if err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// a true
	// b true
	// a true
}

func leadOnce(ctx context.Context, st store.Store, id string, f func(tenure.Term)) error {
	m, err := tenure.Join(ctx, st, tenure.Options{ID: id})
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "jobs", func(_ context.Context, t tenure.Term) error {
		f(t)
		return nil
	}, tenure.LeadOptions{})
}

// A leader whose seat is gone cannot write, whether it has heard of its loss or
// not.
func Example_commitAfterLoss() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{ID: "a"})
	if err != nil {
		log.Fatal(err)
	}
	defer m.Close()
	term, err := m.Campaign(ctx, "jobs", tenure.CampaignOptions{})
	if err != nil {
		log.Fatal(err)
	}

	revokeSession(ctx, st, "a")
	_, err = term.Commit(ctx, store.Tx{Then: []store.Op{store.Put("position", []byte("43"), store.NoLease)}})
	fmt.Println("lost:", errors.Is(err, tenure.ErrLost), "held:", term.Held())
	// Output: lost: true held: false
}

// An election is a lock: Campaign locks it, Resign unlocks it.
func Example_lock() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer m.Close()

	lock, err := m.Campaign(ctx, "locks/report", tenure.CampaignOptions{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("locked:", lock.Held())
	fmt.Println("unlock:", lock.Resign(ctx))
	fmt.Println("again:", lock.Resign(ctx))
	// Output:
	// locked: true
	// unlock: <nil>
	// again: <nil>
}

// A try does not wait for the holder.
func Example_tryLock() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	a, err := tenure.Join(ctx, st, tenure.Options{ID: "a"})
	if err != nil {
		log.Fatal(err)
	}
	defer a.Close()
	b, err := tenure.Join(ctx, st, tenure.Options{ID: "b"})
	if err != nil {
		log.Fatal(err)
	}
	defer b.Close()
	lock, err := a.Campaign(ctx, "locks/report", tenure.CampaignOptions{})
	if err != nil {
		log.Fatal(err)
	}

	try := func() {
		err := b.TryLead(ctx, "locks/report", func(context.Context, tenure.Term) error {
			fmt.Println("locked")
			return nil
		}, tenure.LeadOptions{})
		if errors.Is(err, tenure.ErrTaken) {
			fmt.Println("somebody else has it")
		} else if err != nil {
			log.Fatal(err)
		}
	}
	try()
	_ = lock.Resign(ctx)
	try()
	// Output:
	// somebody else has it
	// locked
}

// What is read, changed and written back is written only if nobody has changed
// it since, and only while the term is current.
func Example_readModifyWrite() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	data := tenure.Data(st)

	add := func(ctx context.Context, term *tenure.Leadership) error {
		for {
			l, err := data.List(ctx, store.Keys("log"))
			if err != nil {
				return err
			}
			unchanged, value := store.Absent("log"), ""
			if e := l.Entry("log"); e != nil {
				unchanged, value = store.ModifiedAt("log", e.Modified), string(e.Value)
			}
			res, err := term.Commit(ctx, store.Tx{
				If:   []store.Cond{unchanged},
				Then: []store.Op{store.Put("log", []byte(value+"x"), store.NoLease)},
			})
			if err != nil || res.Committed {
				return err
			}
		}
	}
	err := tenure.Lead(ctx, st, "jobs", func(ctx context.Context, t tenure.Term) error {
		term := t.(*tenure.Leadership) // a Term over a store is one
		errs := make(chan error)
		for range 3 {
			go func() { errs <- add(ctx, term) }()
		}
		return errors.Join(<-errs, <-errs, <-errs)
	})
	if err != nil {
		log.Fatal(err)
	}

	l, err := data.List(ctx, store.Keys("log"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s\n", l.Entries[0].Value)
	// Output: xxx
}
