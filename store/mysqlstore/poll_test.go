//go:build unix

package mysqlstore

import (
	"crypto/rand"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// firstPoll returns when Changed sends its first poll, while meanwhile runs. The pool is closed, so that poll makes Changed return.
func firstPoll(t *testing.T, meanwhile func(r *registers)) (after time.Duration, polled bool) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &registers{pool: newPool(nil, false), hurry: make(chan struct{}, 1), opts: Options{poll: idlePoll}}
		testenv.Check(t, r.pool.close())
		r.seatWatches.Add(1)
		began, done := time.Now(), make(chan struct{})
		go func() {
			defer close(done)
			meanwhile(r)
		}()
		err := r.Changed(t.Context(), regstore.Book, "known")
		after, polled = time.Since(began), errors.Is(err, store.ErrClosed)
		<-done
	})
	return after, polled
}

func TestReadsAndWritesStandInForPolls(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	read := func(version regstore.Version) func(*registers) {
		return func(r *registers) {
			time.Sleep(100 * ms) // virtual
			r.sighting.Store(&sighting{version, time.Now()})
		}
	}
	write := func(took time.Duration, times int) func(*registers) {
		return func(r *registers) {
			for range times {
				r.holdPolls(longestHold)
				time.Sleep(took) // virtual
				r.holdPolls(busyPoll)
			}
		}
	}
	for name, c := range map[string]struct {
		meanwhile func(*registers)
		after     time.Duration
		polled    bool
	}{
		"nothing happens":        {func(*registers) {}, idlePoll, true},
		"a read finds no change": {read("known"), 100*ms + idlePoll, true},
		"a read finds a change":  {read("other"), idlePoll, false},
		"two writes in a row":    {write(210*ms, 2), 420*ms + busyPoll, true},
		"a write hangs":          {write(time.Minute, 1), longestHold, true},
		"the writes never stop":  {write(210*ms, 100), idlePoll + longestHold, true},
	} {
		if after, polled := firstPoll(t, c.meanwhile); after != c.after || polled != c.polled {
			t.Errorf("%s: Changed returned after %v, and polled: %v; want %v and %v", name, after, polled, c.after, c.polled)
		}
	}
}

func TestEveryReadShowsTheVersionOfTheBook(t *testing.T) {
	t.Parallel()
	url := server(t).URL() + "?name=" + rand.Text()
	reader, writer := opened(t, url).registers, opened(t, url).registers
	version, err := writer.Swap(t.Context(), regstore.Book, "", []byte("book"))
	testenv.Check(t, err)
	_, _, err = reader.Load(t.Context(), "another register")
	testenv.Check(t, err)
	if got := reader.sighting.Load().version; got != version || writer.quietUntil.Load() == nil {
		t.Errorf("the read found the version %q, want %q; the write held polls until %v", got, version, writer.quietUntil.Load())
	}
}
