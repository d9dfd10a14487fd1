package once_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

const (
	simPeriod = 2 * time.Second
	simTimes  = 500
)

// TestManyScheduledTimes runs a job every 2 s on three hosts whose clocks differ by up to 2 s. One
// host after the other is killed, stopped or cut off, and replies are lost. Each scheduled time must
// have one recorded success or three lost tries, and no two runs may overlap. If lost runs are not
// repeated, no time may have two runs.
func TestManyScheduledTimes(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	testenv.Slow(t)
	for _, again := range []bool{true, false} {
		t.Run(fmt.Sprintf("again=%v", again), func(t *testing.T) {
			t.Parallel()
			seeds.Each(t, seeds.Count(round.Size(1, 4)), func(t *testing.T, seed uint64) {
				synctest.Test(t, func(t *testing.T) {
					s := &simulation{t: t, st: memstore.NewWith(memstore.Options{History: 1 << 20}), again: again,
						random: rand.New(rand.NewPCG(seed, 7)), takes: rand.New(rand.NewPCG(seed, 8)),
						begun: map[time.Time]int{}, ended: map[time.Time]map[once.State]int{}}
					s.run()
				})
			})
		})
	}
}

type simulation struct {
	t           *testing.T
	st          *memstore.Store
	random      *rand.Rand // of the faults
	again       bool
	live        sync.WaitGroup // calls of Do
	first, last time.Time      // scheduled times

	mu    sync.Mutex
	takes *rand.Rand        // how long the job takes
	works string            // the host on which the job runs
	begun map[time.Time]int // runs, by scheduled time
	ended map[time.Time]map[once.State]int
	lost  int
}

// simHost is one host, from its start until it is killed.
type simHost struct {
	s    *simulation
	name string
	off  time.Duration // of its clock
	st   *faultstore.Store
	dead context.Context
	kill context.CancelFunc

	mu      sync.Mutex
	stopped chan struct{} // closed when it continues; nil: it is not stopped
}

func (h *simHost) clock() time.Time { return time.Now().Add(h.off) }

func (s *simulation) run() {
	s.first = time.Now().Add(5 * simPeriod).Truncate(simPeriod)
	s.last = s.first.Add((simTimes - 1) * simPeriod)
	ctx, cancel := context.WithCancel(s.t.Context())
	var watching sync.WaitGroup
	watching.Go(func() { s.watch(ctx) })
	var hosts []*simHost
	for i, off := range []time.Duration{-time.Second, 0, time.Second} {
		hosts = append(hosts, s.start(string(rune('a'+i)), off))
	}
	for time.Now().Before(s.last.Add(-5 * simPeriod)) {
		s.linger(simPeriod)
		i := s.random.IntN(len(hosts))
		if s.random.IntN(2) == 0 {
			i = s.working(hosts)
		}
		h := hosts[i]
		switch s.random.IntN(4) {
		case 0:
			h.die()
			s.linger(simPeriod)
			hosts[i] = s.start(h.name, h.off)
			pass(2 * simPeriod) // otherwise all hosts that have started for a time could die
		case 1:
			resume := h.stop()
			s.linger(simPeriod)
			resume()
		case 2:
			heal := h.st.Inject(faultstore.Fault{Kind: faultstore.Partition})
			s.linger(simPeriod)
			heal()
		case 3:
			heal := h.st.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Ops: faultstore.OpCommit, Count: 1 + s.random.IntN(2)})
			calm := h.st.Inject(faultstore.Fault{Kind: faultstore.Late, Ops: faultstore.OpCommit, Count: 1, Delay: simPeriod / 10})
			s.linger(simPeriod)
			heal()
			calm()
		}
	}
	pass(time.Until(s.last.Add(5 * simPeriod)))
	for _, h := range hosts {
		h.die()
	}
	s.live.Wait()
	cancel()
	watching.Wait()
	s.check()
}

// linger waits for a random time of at most d.
func (s *simulation) linger(d time.Duration) { pass(time.Duration(s.random.Int64N(int64(d)))) }

// working waits until the job runs, and returns the host on which it does.
func (s *simulation) working(hosts []*simHost) int {
	for {
		s.mu.Lock()
		i := slices.IndexFunc(hosts, func(h *simHost) bool { return h.name == s.works })
		s.mu.Unlock()
		if i >= 0 {
			return i
		}
		pass(simPeriod / 100)
	}
}

// start starts a host. Its scheduler calls Do at each scheduled time by its own clock.
func (s *simulation) start(name string, off time.Duration) *simHost {
	h := &simHost{s: s, name: name, off: off, st: faultstore.New(s.st.Open())}
	h.dead, h.kill = context.WithCancel(context.Background())
	s.live.Go(func() {
		for at := h.clock(); at.Before(s.last); {
			at = at.Truncate(simPeriod).Add(simPeriod)
			if at.Before(s.first) {
				continue
			}
			select {
			case <-time.After(at.Sub(h.clock())):
			case <-h.dead.Done():
				return
			}
			if h.running(); h.dead.Err() == nil {
				s.live.Go(h.do)
			}
		}
	})
	return h
}

func (h *simHost) do() {
	opts := once.Options{Clock: h.clock, Member: tenure.Options{TTL: 300 * time.Millisecond}, Retry: repeatLost}
	if !h.s.again {
		opts.Retry = func(once.Record) bool { return false }
	}
	_, err := once.Do(h.dead, h.st, "job", once.Every(simPeriod), h.work, opts)
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	if h.dead.Err() == nil && errors.Is(err, once.ErrLost) {
		h.s.lost++
	}
}

// work does the job. A host that is killed or stopped does nothing in that time.
func (h *simHost) work(ctx context.Context, r once.Run) error {
	s := h.s
	s.mu.Lock()
	if s.works != "" {
		s.t.Errorf("%v: %s begins the job for %v, which runs on %s", time.Now(), h.name, r.At, s.works)
	}
	s.works = h.name
	s.begun[r.At]++
	takes := 100*time.Millisecond + time.Duration(s.takes.Int64N(int64(300*time.Millisecond)))
	s.mu.Unlock()
	var err error
	select {
	case <-time.After(takes):
	case <-ctx.Done():
		err = context.Cause(ctx)
	case <-h.dead.Done():
		err = h.dead.Err()
	}
	s.mu.Lock()
	s.works = ""
	s.mu.Unlock()
	h.running() // a host that was stopped after its last step notices nothing, and reports success
	return err
}

// running waits while the host is stopped.
func (h *simHost) running() {
	h.mu.Lock()
	stopped := h.stopped
	h.mu.Unlock()
	if stopped != nil {
		<-stopped
	}
}

// stop stops the host. Its requests are sent when it continues.
func (h *simHost) stop() (resume func()) {
	end := h.st.Inject(faultstore.Fault{Kind: faultstore.Partition})
	stopped := make(chan struct{})
	h.mu.Lock()
	h.stopped = stopped
	h.mu.Unlock()
	return func() {
		h.mu.Lock()
		h.stopped = nil
		h.mu.Unlock()
		close(stopped)
		end()
	}
}

// die kills the host: nothing that it sends reaches the store any more.
func (h *simHost) die() {
	h.st.Inject(faultstore.Fault{Kind: faultstore.Partition})
	h.kill()
	h.s.live.Go(func() { _ = h.st.Close() })
}

// watch counts the outcomes that were recorded.
func (s *simulation) watch(ctx context.Context) {
	for ch, err := range tenure.Data(s.st).Watch(ctx, "once/job/", 0) {
		if err != nil {
			if ctx.Err() == nil {
				s.t.Error(err)
			}
			return
		}
		for _, e := range ch.Events {
			if e.Deleted {
				continue
			}
			var r struct{ State once.State }
			at, err := time.Parse(time.RFC3339, strings.TrimPrefix(e.Entry.Key, "once/job/"))
			if err := errors.Join(err, json.Unmarshal(e.Entry.Value, &r)); err != nil {
				s.t.Error(err)
			}
			if s.ended[at] == nil {
				s.ended[at] = map[once.State]int{}
			}
			s.ended[at][r.State]++
		}
	}
}

func (s *simulation) check() {
	lost, repeated := 0, 0
	for at := s.first; !at.After(s.last); at = at.Add(simPeriod) {
		at := at.UTC()
		ends := s.ended[at]
		switch {
		case s.again && s.begun[at] == 3 && ends[once.Lost] == 1 && ends[once.Done] == 0: // see Options.Retries
		case s.again && ends[once.Done] != 1:
			s.t.Errorf("%v has %d recorded successes, and %d runs", at, ends[once.Done], s.begun[at])
		case !s.again && (s.begun[at] > 1 || max(ends[once.Done], ends[once.Lost]) != 1): // a late result may follow a loss
			s.t.Errorf("%v has %d runs, and the records %v", at, s.begun[at], ends)
		}
		lost += ends[once.Lost]
		if s.begun[at] > 1 {
			repeated++
		}
	}
	if s.again && repeated < 20 || !s.again && (lost < 20 || s.lost > lost) {
		s.t.Errorf("%d times were repeated and %d lost, of which %d were reported: the faults have hardly met a run", repeated, lost, s.lost)
	}
	s.t.Logf("%d scheduled times; %d repeated, %d lost, %d reported", simTimes, repeated, lost, s.lost)
}
