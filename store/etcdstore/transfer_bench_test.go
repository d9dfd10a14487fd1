package etcdstore

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

// BenchmarkTransfer measures transfers that a client orders, and plain hand-overs, in turn. It
// reports the medians and their ratio. A hand-over begins when the leader's function returns, and a
// transfer with the client's call. Both end with the call of the next leader's function.
//
//	go test -run '^$' -bench Transfer -benchtime 100x ./store/etcdstore
func BenchmarkTransfer(b *testing.B) {
	cluster := etcdtest.New(b, etcdtest.Options{Members: 3})
	for _, n := range []int{2, 100, 1000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			l := newBenchLine(b, cluster, n)
			defer l.close()
			var handOvers, transfers, orders []time.Duration
			for b.Loop() {
				handOvers = append(handOvers, l.handOver())
				transfer, order := l.transfer()
				transfers, orders = append(transfers, transfer), append(orders, order)
			}
			plain, ordered := median(handOvers), median(transfers)
			b.Logf("transfers of %d candidates: %v", n, slices.Sorted(slices.Values(transfers)))
			b.ReportMetric(float64(plain.Microseconds())/1000, "ms/hand-over")
			b.ReportMetric(float64(ordered.Microseconds())/1000, "ms/transfer")
			b.ReportMetric(float64(median(orders).Microseconds())/1000, "ms/order") // until the leader knows
			b.ReportMetric(float64(ordered)/float64(plain), "transfers/hand-over")
		})
	}
}

func median(times []time.Duration) time.Duration {
	times = slices.Sorted(slices.Values(times))
	return times[len(times)/2]
}

// benchLine is an election whose candidates all queue again after their terms.
type benchLine struct {
	b        *testing.B
	election string
	stores   []*Store
	members  []*tenure.Member
	elected  chan benchTerm
	told     chan time.Time // when a leader has learned of an order
	leader   benchTerm
	cancel   context.CancelFunc
	leads    sync.WaitGroup
}

// benchTerm is a term that has begun.
type benchTerm struct {
	who   int
	at    time.Time
	leave chan struct{} // receive from it to end the function
}

func newBenchLine(b *testing.B, cluster *etcdtest.Cluster, n int) *benchLine {
	l := &benchLine{b: b, election: fmt.Sprint("of-", n), elected: make(chan benchTerm), told: make(chan time.Time, 1), members: make([]*tenure.Member, n)}
	ctx, cancel := context.WithCancel(context.WithoutCancel(b.Context()))
	l.cancel = cancel
	for range min(n, 10) { // members share connections
		st, err := Open(ctx, Config{Endpoints: cluster.Endpoints()})
		if err != nil {
			b.Fatal(err)
		}
		l.stores = append(l.stores, st)
	}
	for i := range n {
		m, err := tenure.Join(ctx, l.stores[i%len(l.stores)], tenure.Options{ID: l.id(i), TTL: 30 * time.Second})
		if err != nil {
			b.Fatal(err)
		}
		l.members[i] = m
		l.leads.Go(func() { _ = m.Lead(ctx, l.election, l.work(i), tenure.LeadOptions{Requeue: true}) })
		if i == 0 {
			l.leader = <-l.elected
		}
	}
	view := tenure.NewView(l.stores[0], l.election)
	for {
		line, err := view.Candidates(ctx)
		if err != nil {
			b.Fatal(err)
		}
		if len(line) == n {
			return l
		}
		time.Sleep(50 * time.Millisecond) // between two checks
	}
}

func (l *benchLine) id(i int) string { return fmt.Sprint(l.election, "-", i) }

func (l *benchLine) work(who int) func(context.Context, tenure.Term) error {
	return func(ctx context.Context, _ tenure.Term) error {
		t := benchTerm{who, time.Now(), make(chan struct{})}
		select {
		case l.elected <- t:
		case <-ctx.Done():
			return nil
		}
		select {
		case t.leave <- struct{}{}:
		case <-ctx.Done():
			select {
			case l.told <- time.Now():
			default: // at the end all of them learn of it
			}
		}
		return nil
	}
}

// settle waits until the last leader is back in line.
func (l *benchLine) settle() { time.Sleep(200 * time.Millisecond) } // there is no event for that

func (l *benchLine) handOver() time.Duration {
	l.settle()
	<-l.leader.leave
	ended := time.Now()
	l.leader = <-l.elected
	return l.leader.at.Sub(ended)
}

// transfer names a candidate from the middle of the line.
func (l *benchLine) transfer() (took, order time.Duration) {
	l.settle()
	to := (l.leader.who + (len(l.members)+1)/2) % len(l.members)
	transferred := make(chan error, 1)
	called := time.Now()
	go func() {
		_, err := tenure.NewView(l.stores[0], l.election).Transfer(l.b.Context(), 0, l.id(to), tenure.Reason{By: "a benchmark"})
		transferred <- err
	}()
	l.leader = <-l.elected
	if err := <-transferred; err != nil || l.leader.who != to {
		l.b.Fatalf("%s leads, not %s: %v", l.id(l.leader.who), l.id(to), err)
	}
	return l.leader.at.Sub(called), (<-l.told).Sub(called)
}

func (l *benchLine) close() {
	l.cancel()
	l.leads.Wait()
	var closing sync.WaitGroup
	for _, m := range l.members {
		closing.Go(func() { _ = m.Close() }) // its cluster ends, too
	}
	closing.Wait()
	for _, st := range l.stores {
		_ = st.Close()
	}
}
