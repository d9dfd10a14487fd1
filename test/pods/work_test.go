package pods

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// A spell is the time for which one process has worked.
type spell struct {
	pod, variant string
	begin, end   time.Time
}

// work has the spells of a namespace, in the order of their starts.
type work []spell

// collector receives the reports of ./app.
type collector struct {
	mu     sync.Mutex
	spaces map[string]work
}

var reports = collector{spaces: map[string]work{}}

// listen receives reports until the tests end.
func (c *collector) listen() error {
	conn, err := net.ListenPacket("udp", nodeAddress+":7000")
	if err != nil {
		return err
	}
	go func() {
		for packet := make([]byte, 1024); ; {
			n, _, err := conn.ReadFrom(packet)
			if err == nil {
				err = c.add(string(packet[:n]))
			}
			if err != nil {
				panic(err)
			}
		}
	}()
	return nil
}

func (c *collector) add(report string) error {
	var namespace string
	var s spell
	var begin, end int64
	if _, err := fmt.Sscan(report, &namespace, &s.pod, &s.variant, &begin, &end); err != nil {
		return fmt.Errorf("the report %q: %w", report, err)
	}
	s.begin, s.end = time.Unix(0, begin), time.Unix(0, end)
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.spaces[namespace]
	i, known := slices.BinarySearchFunc(w, s, func(a, b spell) int { return a.begin.Compare(b.begin) })
	if !known {
		c.spaces[namespace] = slices.Insert(w, i, s)
	} else if s.end.After(w[i].end) {
		w[i] = s
	}
	return nil
}

func (s *space) work() work {
	reports.mu.Lock()
	defer reports.mu.Unlock()
	return slices.Clone(reports.spaces[s.name])
}

// working waits until the latest spell shows that it goes on, and returns it.
func (s *space) working() (latest spell) {
	s.t.Helper()
	now := time.Now()
	s.await("a pod works", func() bool {
		if w := s.work(); len(w) > 0 {
			latest = w[len(w)-1]
		}
		return latest.end.After(now)
	})
	return latest
}

// awaitSuccessor waits until the work of a spell has begun again, in any pod.
func (s *space) awaitSuccessor(of spell) {
	s.t.Helper()
	s.await("the work begins again", func() bool { return s.work().since(of).starts > 0 })
	s.working()
}

func (w work) String() string {
	var lines []string
	for _, s := range w {
		lines = append(lines, fmt.Sprintf("%s to %s %s %s", s.begin.Format("15:04:05.000"), s.end.Format("15:04:05.000"), s.pod, s.variant))
	}
	return strings.Join(lines, "\n")
}

// harm is the sum of all changes of the working process.
type harm struct {
	starts         int
	pause, overlap time.Duration
}

// since returns the harm after the start of a spell.
func (w work) since(first spell) (h harm) {
	var covered time.Time
	for _, s := range w {
		if s.begin.After(first.begin) {
			h.starts++
			h.pause += max(0, s.begin.Sub(covered))
			h.overlap += max(0, min(covered.Sub(s.begin), s.end.Sub(s.begin)))
		}
		if s.end.After(covered) {
			covered = s.end
		}
	}
	return h
}

// expect fails the test if the work has ever overlapped, or has not begun again exactly so often after a spell.
func (s *space) expect(first spell, starts int) {
	s.t.Helper()
	s.working()
	w := s.work()
	if overlap := w.since(spell{}).overlap; overlap > 0 {
		s.t.Errorf("two pods have worked at once for %v", overlap)
	}
	if got := w.since(first).starts; got != starts {
		s.t.Errorf("the work has begun again %d times, want %d", got, starts)
	}
}

func TestPausesAndOverlapsAddUp(t *testing.T) {
	at := func(begin, end int64) spell { return spell{begin: time.Unix(begin, 0), end: time.Unix(end, 0)} }
	w := work{at(0, 5), at(10, 20), at(12, 13), at(18, 30), at(34, 40)}
	if got, want := w.since(w[1]), (harm{starts: 3, pause: 4 * time.Second, overlap: 3 * time.Second}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
