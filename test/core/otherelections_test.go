package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

// neighbours are other elections in the store. Every tenth is paused.
type neighbours struct {
	w     *world
	terms []*tenure.Leadership
	node  *node
}

func newNeighbours(w *world, n int) *neighbours {
	o := &neighbours{w: w, node: w.join("neighbour")}
	for i := range n {
		o.terms = append(o.terms, o.node.campaign(fmt.Sprintf("other-%d", i)))
		if i%10 == 9 {
			w.must(w.view(o.terms[i].Election()).Pause(w.t.Context(), because))
		}
	}
	return o
}

// change gives some of them a new term.
func (o *neighbours) change() {
	for i, l := range o.terms[:min(len(o.terms), 9)] {
		o.w.must(l.Resign(o.w.t.Context()))
		o.terms[i] = o.node.campaign(l.Election())
	}
	synctest.Wait()
}

// campaignInOrder holds back the watches during a campaign. An event that overtakes the commit's reply can cost a read.
func (n *node) campaignInOrder(election string) *tenure.Leadership {
	resume := n.st.Inject(faultstore.Fault{Kind: faultstore.Stall})
	l := n.campaign(election)
	synctest.Wait()
	resume()
	synctest.Wait()
	return l
}

func TestTheCostOfAMemberDoesNotGrowWithOtherElections(t *testing.T) {
	t.Parallel()
	for name, work := range map[string]func(*node, *neighbours){
		"a short term": func(n *node, others *neighbours) {
			l := n.campaignInOrder("job")
			others.change()
			n.w.must(l.Resign(n.w.t.Context()))
		},
		"terms with unrelated names": func(n *node, others *neighbours) {
			for _, name := range []string{"backup", "mail", "other-things", "report"} {
				n.campaignInOrder(name)
				others.change()
			}
		},
		"heartbeats with 150 elections": func(n *node, others *neighbours) {
			for i := range 150 {
				n.campaignInOrder(fmt.Sprintf("own-%d", i))
			}
			n.w.pass(2 * round)
			others.change()
		},
		"the wait for a paused election": func(n *node, others *neighbours) {
			n.w.must(n.w.view("job").Pause(n.w.t.Context(), because))
			q := n.queue("job", 0)
			n.w.pass(2 * round)
			others.change()
			n.w.must(n.w.view("job").Unpause(n.w.t.Context()))
			q.leads()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const many = 500
			costs := map[int]cost{}
			for _, others := range []int{0, many} {
				synctest.Test(t, func(t *testing.T) {
					w := &world{t: t, st: memstore.New()}
					t.Cleanup(func() { w.must(w.st.Close()) })
					o, m := newNeighbours(w, others), &meter{}
					n := &node{w: w, st: faultstore.New(metered{w.st.Open(), m}), told: &told{}}
					t.Cleanup(func() { w.must(n.st.Close()) })
					w.must(n.join(tenure.Options{ID: "a"}))
					synctest.Wait() // the first heartbeat
					work(n, o)
					synctest.Wait()
					costs[others] = m.take()
				})
			}
			// The order of replies decides whether a watch begins with a read, and whether a replaced watch still delivers.
			const slack = 10
			alone, beside := costs[0], costs[many]
			if alone.requests == 0 || beside.requests > alone.requests+slack || beside.entries > alone.entries+slack || beside.events > alone.events+slack {
				t.Errorf("alone: %+v; beside %d elections: %+v", alone, many, beside)
			}
		})
	}
}

func TestWatchesBeginWithoutARead(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		m := &meter{}
		n := &node{w: w, st: faultstore.New(metered{w.st.Open(), m}), told: &told{}}
		t.Cleanup(func() { w.must(n.st.Close()) })
		w.must(n.join(tenure.Options{ID: "a"}))
		synctest.Wait()
		m.take()
		l := n.campaignInOrder("x")
		if got := m.take().requests; got != 4 {
			t.Errorf("%d requests; want a read, a commit and two watches", got)
		}
		w.must(l.Resign(t.Context()))
	})
}

// No time passes, so only the watches can show the changes.
func TestEverySeatIsWatchedHoweverManyElectionsAMemberHas(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		var terms []*tenure.Leadership
		for i := range 60 {
			name := fmt.Sprintf("%c%s%d", 'a'+i/20*i%11, strings.Repeat("é/", i%3), i)
			deposed := a.campaign(name)
			synctest.Wait()
			w.commit(deleteSeat(keyspace.Escape(name))...)
			if synctest.Wait(); deposed.Held() {
				t.Fatalf("%s is held without its seat", name)
			}
			w.must(deposed.Resign(t.Context()))
			terms = append(terms, a.campaign(name))
		}
		for _, l := range terms {
			w.commit(deleteSeat(keyspace.Escape(l.Election()))...)
			if synctest.Wait(); l.Held() {
				t.Fatalf("%s is held without its seat", l.Election())
			}
		}
	})
}

func TestAMemberWatchesFewerSeatsWhenItsElectionsHaveEnded(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		others, m := newNeighbours(w, 9), &meter{}
		n := &node{w: w, st: faultstore.New(metered{w.st.Open(), m}), told: &told{}}
		t.Cleanup(func() { w.must(n.st.Close()) })
		w.must(n.join(tenure.Options{ID: "a"}))
		var terms []*tenure.Leadership
		for name := range strings.SplitSeq("abcdefghijk", "") {
			terms = append(terms, n.campaign(name))
		}
		for _, l := range terms[1:] {
			w.must(l.Resign(t.Context()))
		}
		w.pass(round)
		m.take()
		others.change()
		if got := m.take().events; got != 0 {
			t.Errorf("%d events of other elections", got)
		}
	})
}

// The watches are held back while the changes are made and compacted.
func TestAWatchThatHasLostItsHistoryReadsItsOwnKeys(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		ctx := t.Context()
		a, b := w.join("a"), w.join("b")
		synctest.Wait()
		w.must(w.view("paused").Pause(ctx, because))
		resume := a.st.Inject(faultstore.Fault{Kind: faultstore.Partition, Ops: faultstore.OpWatch})
		a.st.Inject(faultstore.Fault{Kind: faultstore.Partition, Ops: faultstore.OpList, Match: func(c faultstore.Call) bool {
			return slices.Contains(c.Query.Prefixes, keyspace.LeadersPrefix) || slices.Contains(c.Query.Prefixes, keyspace.ControlPrefix)
		}})
		lost, transferred, waiting := a.campaign("lost"), a.campaign("transferred"), a.queue("paused", 0)
		b.queue("transferred", 0)
		l, err := w.st.List(ctx, store.Query{Keys: []string{keyspace.SeatKey("transferred")}, Prefixes: []string{keyspace.CandidatesOf("transferred")}})
		w.must(err)
		w.commit(protocol.Transfer("transferred", l.Entry(keyspace.SeatKey("transferred")), &l.Entries[1], protocol.Nominee{Member: "b"}, keyspace.Order{}).Then...)
		w.commit(deleteSeat("lost")...)
		w.must(w.view("paused").Unpause(ctx))
		l, err = w.st.List(ctx, store.Query{})
		w.must(err)
		w.st.Compact(l.Revision)
		if waiting.waits(); !lost.Held() || !transferred.Held() {
			t.Fatal("a term has ended without the watches")
		}
		resume()
		w.pass(round / 10) // the pause before a watch begins again
		if waiting.leads(); lost.Held() || transferred.Held() {
			t.Errorf("held without a seat: %v; after a transfer: %v", lost.Held(), transferred.Held())
		}
	})
}
