//go:build unix

package faults

import (
	"flag"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv/nettest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

var soak = flag.Duration("soak", 0, "how long TestPeerSoak runs; without it, it does not")

// TestPeerSoak lets idle members with the default peer timeout and heartbeat lose 2 % of all packets, also those of
// the store. No term and no session may end. There is no second attempt, so run it beside a build.
func TestPeerSoak(t *testing.T) {
	if *soak <= 0 {
		t.Skip(`"make soak" runs this test`)
	}
	var sites sync.WaitGroup
	defer sites.Wait()
	for _, kind := range peerStores {
		sites.Go(func() {
			t.Run(string(kind), func(t *testing.T) {
				c := newCell(t, storeenv.Shared(t, kind), 2*time.Minute)
				if miss := c.run(fault{run: soakSite}); miss != "" {
					t.Errorf("%s\n%s", miss, story(c.all()))
				}
			})
		})
	}
}

func soakSite(c *cell) {
	g := newSite(c, spec{Tick: 5 * time.Second}, 5*time.Second)
	r := g.settled()
	g.check(g.network.Lose(2))
	began, first := time.Now(), len(g.all())
	before := map[*member]usage{}
	for _, m := range g.live {
		before[m] = m.usage()
	}
	count := func(kinds ...string) (n int) {
		for _, note := range g.all()[first:] {
			if slices.Contains(kinds, note.Kind) && (note.Kind != hasDeputy || note.Text == "") {
				n++
			}
		}
		return n
	}
	for left := *soak; left > 0; left = *soak - time.Since(began) {
		time.Sleep(min(left, 5*time.Minute)) // the time is the test
		lost, err := g.network.Lost()
		g.check(err)
		load, err := os.ReadFile("/proc/loadavg")
		g.check(err)
		g.t.Logf("%s after %v: %d packets lost, %d deputies dismissed, %d terms and %d sessions ended; load average %s",
			g.store.Kind, time.Since(began).Round(time.Second), lost.Packets, count(hasDeputy), count(ended), count(lostSession), strings.Fields(string(load))[1])
	}
	minutes := time.Since(began).Minutes()
	for _, m := range g.live {
		from, to := before[m], m.usage()
		each := func(from, to int64) float64 { return float64(to-from) / minutes }
		g.t.Logf("%s, %s, a minute: %.0f packets and %.1f kB with peers, %.1f kB with the store, %.0f ms of processor time",
			g.store.Kind, map[*member]string{r.leader: "leader", r.deputy: "its first deputy", r.third: "third member"}[m],
			each(from.peers.Packets, to.peers.Packets), each(from.peers.Bytes, to.peers.Bytes)/1000,
			each(from.store.Bytes, to.store.Bytes)/1000, each(from.cpu.Milliseconds(), to.cpu.Milliseconds()))
	}
	if g.settled().work.Token != r.work.Token || count(ended, lostSession) > 0 {
		g.miss("a term or a session has ended")
	}
}

// usage is what a member has used since its start.
type usage struct {
	peers, store nettest.Traffic
	cpu          time.Duration
}

func (m *member) usage() usage {
	peers, err := m.host.Traffic("udp")
	m.c.check(err)
	store, err := m.host.Traffic("tcp")
	m.c.check(err)
	return usage{peers, store, m.process.CPUTime()}
}
