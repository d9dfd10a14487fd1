package expiry

import (
	"context"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/store"
)

// heartbeat is the interval between renewals in the tests of streams. It is short enough to set the pace of the polls.
const heartbeat = ttl / 5

// streaming is one handle's connection to a world that streams pulses. world.mu guards its fields.
type streaming struct {
	*world
	lag           time.Duration // of each notification
	silent        bool          // notifications are lost
	refused       bool          // streams end immediately
	started, open int           // streams
	reads         int           // pulses
}

func (s *streaming) with(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *streaming) Pulses(ctx context.Context, ids []store.LeaseID) ([]Pulse, error) {
	s.with(func() { s.reads += len(ids) })
	return s.world.Pulses(ctx, ids)
}

func (s *streaming) StreamPulses(ctx context.Context, l store.Lease, each func(Pulse)) {
	s.with(func() { s.started++; s.open++ })
	defer s.with(func() { s.open-- })
	var queue []held
	for mark := ""; !s.refused && retry.Sleep(ctx, 10*time.Millisecond); {
		var due []held
		s.with(func() {
			if now := *s.leases[l.ID]; now.Mark != mark {
				mark, queue = now.Mark, append(queue, now)
			}
			for ; len(queue) > 0 && time.Since(queue[0].renewed) >= s.lag; queue = queue[1:] {
				if !s.silent {
					due = append(due, queue[0])
				}
			}
		})
		for _, h := range due {
			each(h.Pulse)
		}
	}
}

// member starts a process that uses the connection.
func (s *streaming) member() process { return s.startWith(s, kind{ttl: ttl, beat: heartbeat}) }

// readsIn returns the number of pulses that the handle reads during a time.
func (s *streaming) readsIn(d time.Duration) (n int) {
	s.with(func() { s.reads = 0 })
	time.Sleep(d) // virtual
	s.with(func() { n = s.reads })
	return n
}

func (s *streaming) streams() (started, open int) {
	s.with(func() { started, open = s.started, s.open })
	return started, open
}

// offered returns the function with which a leader checks its successors.
func offered(t *testing.T, p process) (mark func(of process) string) {
	t.Helper()
	var read handlestate.ReadPulses
	p.Offer(handlestate.AskPulses(t.Context(), func(r handlestate.ReadPulses) { read = r }))
	return func(of process) string {
		pulses, err := read(t.Context(), of.ids)
		if err != nil {
			t.Error(err)
		}
		return pulses[of.ids[0]].Mark
	}
}

func (w *world) markOf(p process) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.leases[p.ids[0]].Mark
}

func TestAStreamSavesAllReadsOfALiveLease(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		s, other := &streaming{world: w}, w.start(kind{ttl: ttl, beat: heartbeat})
		time.Sleep(time.Second) // virtual
		mark := offered(t, s.member())
		reads := 0
		for i := range 30 {
			before := s.readsIn(heartbeat)
			if got, want := mark(other), w.markOf(other); got != want {
				t.Errorf("check %d shows the pulse %q, want %q", i, got, want)
			}
			if i >= 5 {
				s.with(func() { reads += max(before, s.reads) })
			}
		}
		if started, _ := s.streams(); reads > 0 || started != 1 {
			t.Errorf("%d reads and %d streams, want only one stream", reads, started)
		}
	})
}

// Whatever a stream omits or delays, the lease ends as soon as without it. The world checks that it never ends early.
func TestABadStreamDoesNotDelayTheEndOfALease(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lag, skew time.Duration
		silent    bool // for the last renewal
		late      time.Duration
	}{
		"healthy":                  {late: time.Second},
		"silent":                   {silent: true, late: time.Second},
		"lags":                     {lag: heartbeat * 3 / 2, late: time.Second},
		"lags, clock is far ahead": {lag: heartbeat * 3 / 2, skew: time.Hour, late: heartbeat},
	} {
		for phase := range 6 {
			inWorld(t, func(t *testing.T, w *world) {
				t.Helper()
				s, victim := &streaming{world: w, lag: c.lag}, w.start(kind{ttl: ttl, beat: heartbeat, skew: c.skew})
				time.Sleep(heartbeat * time.Duration(2*phase+1) / 12) // virtual
				s.member()
				time.Sleep(3 * ttl) // virtual
				s.with(func() { s.silent = c.silent })
				time.Sleep(heartbeat) // virtual
				victim.die()
				time.Sleep(3 * ttl) // virtual
				if late := time.Duration((w.outlived(victim) - 1) * float64(ttl)); late > c.late {
					t.Errorf("%s, phase %d: the lease has ended %v after its TTL, want at most %v", name, phase, late, c.late)
				}
			})
		}
	}
}

func TestASilentStreamEndsNoLiveLease(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		s := &streaming{world: w}
		w.start(kind{ttl: ttl, beat: heartbeat})
		s.member()
		time.Sleep(3 * ttl) // virtual
		s.with(func() { s.silent = true })
		if _, ends := w.count(5 * ttl); ends > 0 {
			t.Errorf("%d attempts to end a live lease", ends)
		}
	})
}

// The leader must see the pulse that a read would show, or it passes over a dead candidate later.
func TestABadStreamHidesNoRenewalFromALeader(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		skew time.Duration
		miss bool // the heir has just missed a heartbeat
		lags bool // the stream lags by a heartbeat, instead of falling silent
	}{
		"silent":                          {},
		"silent, clock is a little ahead": {skew: renewalSlack},
		"silent after a gap":              {miss: true},
		"lags":                            {lags: true},
		"lags, clock is far ahead":        {lags: true, skew: time.Hour},
	} {
		inWorld(t, func(t *testing.T, w *world) {
			t.Helper()
			k := kind{ttl: ttl, beat: time.Hour, skew: c.skew} // the test renews it
			s, heir := &streaming{world: w}, w.start(k)
			mark, interval := offered(t, s.member()), heartbeat
			if c.miss {
				interval = ttl / 3
			}
			for range 5 {
				w.renew(heir, k)
				time.Sleep(interval) // virtual
				mark(heir)
			}
			if c.miss {
				time.Sleep(interval) // virtual
			}
			if c.lags {
				s.with(func() { s.lag = interval })
			}
			w.renew(heir, k)
			time.Sleep(interval) // virtual
			s.with(func() { s.silent = !c.lags })
			w.renew(heir, k)
			time.Sleep(renewalSlack / 2) // virtual
			if got, want := mark(heir), w.markOf(heir); got != want {
				t.Errorf("%s: the leader sees the pulse %q, want %q", name, got, want)
			}
		})
	}
}

func TestOnlyAReadShowsThatAPulseIsUnchanged(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		s, other := &streaming{world: w}, w.start(kind{ttl: ttl, beat: heartbeat})
		m := s.member()
		mark := offered(t, m)
		time.Sleep(3*ttl + heartbeat/2) // virtual
		mark(other)
		for name, poll := range map[string]func(){
			"leader":   func() { mark(other) },
			"observer": func() { _, _ = m.read(t.Context(), other.ids) }, // the world fails no read
		} {
			s.readsIn(0)
			poll()
			s.with(func() {
				if s.reads != 1 {
					t.Errorf("the %s knew the pulse, and has sent %d reads, want 1", name, s.reads)
				}
			})
		}
	})
}

func TestStreamsAreFewAndEndWhenUnused(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		s, others := &streaming{world: w}, make([]process, maxStreams+2)
		for i := range others {
			others[i] = w.start(kind{ttl: ttl, beat: heartbeat})
		}
		m := s.member()
		for _, p := range others {
			list(m.Observer, p)
		}
		time.Sleep(ttl) // virtual
		if _, open := s.streams(); open != maxStreams {
			t.Errorf("%d streams for %d leases, want %d", open, len(others), maxStreams)
		}
		time.Sleep(4 * ttl) // virtual
		if _, open := s.streams(); open != 1 {
			t.Errorf("%d streams, want one for the next lease of the ring", open)
		}
	})
}

func TestARefusedStreamIsRarelyTriedAgain(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		s := &streaming{world: w, refused: true}
		w.start(kind{ttl: ttl, beat: heartbeat})
		s.member()
		time.Sleep(3 * streamPause) // virtual
		if started, _ := s.streams(); started != 3 {
			t.Errorf("%d streams in three pauses, want 3", started)
		}
	})
}

func TestAReaderStartsNoStream(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		s := &streaming{world: w}
		w.start(kind{ttl: ttl, beat: heartbeat})
		o := New(s, false)
		defer o.Close()
		defer o.Watching()()
		reads := s.readsIn(3 * ttl)
		if started, _ := s.streams(); started > 0 || reads == 0 {
			t.Errorf("%d streams and %d reads, want only reads", started, reads)
		}
	})
}
