package etcdstore

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/tenuretest"
)

// outageLength is longer than all leases. TestALeaderOutlastsAnOutage of test/faults has the return after a long outage.
const outageLength = 12 * time.Second

// backAfter is the time in which all members must work again after a new client has reached the
// store, on an idle machine.
const backAfter = 3 * time.Second

// All servers are killed, and started again after a while. Two members must never lead at the same
// time. All members must work again soon after a new client can.
func TestElectionsOutliveAnOutage(t *testing.T) {
	t.Parallel()
	cluster := etcdtest.New(t, etcdtest.Options{Members: 3})
	conf := configOf(t, cluster, etcdtest.Options{Members: 3})
	o := &outage{
		Arena:  tenuretest.NewArenaWith(tenuretest.ArenaOptions{Open: handlesOn(t, conf)}),
		t:      t,
		worked: map[string]*atomic.Int64{},
	}
	t.Cleanup(func() {
		if err := o.Close(); err != nil {
			t.Errorf("Close: %v", err)
		}
	})
	for _, id := range []string{"a", "b", "c"} {
		o.join(id, "common", "of "+id) // one election for all, and one for each member alone
	}
	o.workSince(time.Now(), "common", "of a", "of b", "of c")

	o.History().Record(tenuretest.Event{Kind: tenuretest.FaultBegan, Text: "all servers killed"})
	for _, m := range cluster.Members {
		m.Kill()
	}
	o.Pass(outageLength)
	for _, m := range cluster.Members {
		if err := m.Start(); err != nil {
			t.Fatal(err)
		}
	}
	testenv.Eventually(t, "a new client reaches the store", func() bool { return reaches(t.Context(), conf) })
	reached := time.Now()
	o.join("newcomer", "of newcomer")
	o.workSince(reached, "of newcomer")
	newcomer := time.Since(reached)
	o.workSince(reached, "common", "of a", "of b", "of c")
	took := time.Since(reached)
	t.Logf("after an outage of %v, all members worked %v after a new client could reach the store, and a new member after %v", outageLength, took, newcomer)
	// A busy machine delays the new member, too.
	if limit := backAfter + 5*newcomer; took > limit {
		t.Errorf("the members worked again %v after a new client could reach the store; want %v", took, limit)
	}
	o.History().Record(tenuretest.Event{Kind: tenuretest.FaultEnded, Text: "all servers killed"})
	o.Heal()
	if err := o.Check(tenuretest.Expect{Progress: progress}); err != nil {
		t.Error(err)
	}
}

// reaches reports whether a new client gets an answer that needs a quorum.
func reaches(ctx context.Context, conf Config) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	s, err := Open(ctx, conf)
	if err != nil {
		return false
	}
	defer func() { _ = s.Close() }() // it has only read
	_, err = s.List(ctx, store.Keys("leaders/common"))
	return err == nil
}

// outage has members that write whenever they lead.
type outage struct {
	*tenuretest.Arena
	t      *testing.T
	worked map[string]*atomic.Int64 // by election: the start of the last successful guarded write, in ns
}

// join adds a member that always wants to lead the elections.
func (o *outage) join(id string, elections ...string) {
	o.t.Helper()
	n := joinPatiently(o.t, func() (*tenuretest.Node, error) {
		return o.Join(o.t.Context(), tenure.Options{ID: id, TTL: electionTTL})
	})
	for _, election := range elections {
		if o.worked[election] == nil {
			o.worked[election] = &atomic.Int64{}
		}
		worked := o.worked[election]
		go func() { // until Close
			_ = n.Lead(context.WithoutCancel(o.t.Context()), election, func(ctx context.Context, term tenure.Term) error {
				for ctx.Err() == nil {
					began := time.Now()
					if n.Write(ctx, term.(*tenure.Leadership), fmt.Sprint("written by ", id)) == nil {
						worked.Store(began.UnixNano())
					}
					select {
					case <-ctx.Done():
					case <-time.After(20 * time.Millisecond):
					}
				}
				return nil
			}, tenure.LeadOptions{})
		}()
	}
}

// workSince waits until each election has a successful write that began after the moment.
func (o *outage) workSince(moment time.Time, elections ...string) {
	o.t.Helper()
	for _, election := range elections {
		testenv.Eventually(o.t, "work in the election "+election, func() bool { return o.worked[election].Load() > moment.UnixNano() })
	}
}
