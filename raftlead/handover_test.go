package raftlead

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// While raft's disk hangs, a transfer stays in raft's queue after its caller has given up. Later raft
// takes the transfer and the barrier of the next term in random order.
func TestNoTermBeginsWhileATransferWaitsInRaft(t *testing.T) {
	for i := 0; i < 20 && !t.Failed(); i++ {
		bubble(t, func(t *testing.T) {
			c := newCluster(t, setup{voters: 3, opts: Options{TransferTimeout: time.Second}})
			s, l := c.campaign()
			to := c.others(s)[0]
			s.disk.hang()
			s.raft.Apply(nil, 0)
			synctest.Wait()
			if err := l.TransferTo(t.Context(), to.id); !errors.Is(err, ErrNotTransferred) {
				t.Fatalf("got %v, want %v", err, ErrNotTransferred)
			}
			again := make(chan *Leadership, 1)
			go func() {
				l, _ := s.elector.Campaign(t.Context()) // nil when the test ends
				again <- l
			}()
			synctest.Wait()
			c.deaf(s, to)
			s.disk.goOn()
			other := c.campaignOn(to)
			if len(again) > 0 {
				t.Errorf("a term began during the transfer; both are held: %v", (<-again).Held() && other.Held())
			}
		})
	}
}
