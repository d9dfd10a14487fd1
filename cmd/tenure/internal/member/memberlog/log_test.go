package memberlog

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/suites/troubletest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

// stderrOf returns what a function writes to standard error. Its caller must not be parallel.
func stderrOf(t *testing.T, write func()) string {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, file)
	defer func(former *os.File) { os.Stderr = former }(os.Stderr)
	os.Stderr = file
	write()
	text, err := os.ReadFile(file.Name())
	testenv.Check(t, err)
	return troubletest.WithoutTimes(string(text))
}

func TestAQuietLogShowsARefusalOnce(t *testing.T) {
	trace := Log{Election: "n", Quiet: true}.Trace()
	got := stderrOf(t, func() {
		for _, err := range []error{store.ErrUnavailable, store.ErrDenied, store.ErrDenied} {
			trace.Trouble("", warn.RequestOpenSession, err)
		}
	})
	if want := "tenure: n: open session: store: denied; trying again\n"; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
}

// With the default TTL, a session can expire before its first heartbeat has failed.
func TestTheLogSaysWhyASessionHasExpired(t *testing.T) {
	for silence, want := range map[time.Duration]string{
		9 * time.Second: "session expired; the store has answered no heartbeat for 9s; joining again",
		time.Second:     "session expired; joining again", // the store has ended it
	} {
		got := stderrOf(t, func() {
			synctest.Test(t, func(*testing.T) {
				trace := Log{Election: "n"}.Trace()
				trace.Round(tenure.RoundInfo{Until: time.Now().Add(9 * time.Second)})
				time.Sleep(silence) // virtual time
				trace.SessionLost(tenure.SessionInfo{}, tenure.ErrSessionExpired)
			})
		})
		if !strings.Contains(got, want) {
			t.Errorf("after %v: got %q, want %q", silence, got, want)
		}
	}
}

// The duplicate filter may have hidden the error since long before the loss.
func TestLogNamesTheLastErrorWhenATermExpires(t *testing.T) {
	for name, lose := range map[string]func(*tenure.Trace){
		"session": func(trace *tenure.Trace) {
			trace.Round(tenure.RoundInfo{Err: tenure.ErrSessionExpired})
			trace.SessionLost(tenure.SessionInfo{}, tenure.ErrSessionExpired)
		},
		"two terms": func(trace *tenure.Trace) {
			trace.Ended(tenure.TermInfo{}, tenure.ErrUnproven)
			trace.Ended(tenure.TermInfo{}, tenure.ErrUnproven)
		},
	} {
		got := stderrOf(t, func() {
			trace := Log{Election: "n"}.Trace()
			trace.Round(tenure.RoundInfo{Err: errors.New("status 429")})
			lose(trace)
		})
		if strings.Count(got, "last error: status 429") != 1 {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestTheLogSaysThatTheProcessWasFrozen(t *testing.T) {
	for late, want := range map[time.Duration]string{0: "no heartbeat for 0s; joining again", time.Hour: "was frozen"} {
		got := stderrOf(t, func() {
			synctest.Test(t, func(*testing.T) {
				trace := Log{Election: "n"}.Trace()
				trace.Round(tenure.RoundInfo{Until: time.Now().Add(-late)})
				trace.SessionLost(tenure.SessionInfo{}, tenure.ErrSessionExpired)
				trace.SessionStarted(tenure.SessionInfo{})
			})
		})
		if !strings.Contains(got, want) || !strings.Contains(got, "after "+late.String()+" without a session") {
			t.Errorf("%v after the deadline: %q", late, got)
		}
	}
}

func TestAQuietLogShowsALostOrder(t *testing.T) {
	got := stderrOf(t, func() {
		Log{Election: "n", Quiet: true}.Trace().Trouble("n", "keep an order", errors.New("the pause is gone"))
	})
	if want := "tenure: n: the pause is gone\n"; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
}

func TestALineBeginsWithOnePrefix(t *testing.T) {
	got := stderrOf(t, func() { Log{Election: "n"}.Trace().SessionLost(tenure.SessionInfo{}, tenure.ErrDeposed) })
	if want := "tenure: n: deposed"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q; want the prefix %q", got, want)
	}
}

// The library passes the codes of its requests as plain strings. If one changed, the command would stop feeding the watchdog of systemd,
// or wait for ever for a store that refuses it.
func TestTheLibraryUsesTheCodesOfRequests(t *testing.T) {
	t.Parallel()
	for code, provoke := range map[string]func(*testing.T, context.Context, *faultstore.Store, tenure.Options){
		warn.RequestOpenSession: func(t *testing.T, ctx context.Context, st *faultstore.Store, opts tenure.Options) {
			m, err := tenure.Join(ctx, st, opts)
			testenv.Check(t, err)
			st.Inject(faultstore.Fault{Kind: faultstore.Fail})
			<-ctx.Done()
			_ = m.Close() // the store is away
		},
		warn.RequestReadRuns: func(_ *testing.T, ctx context.Context, st *faultstore.Store, opts tenure.Options) {
			st.Inject(faultstore.Fault{Kind: faultstore.Fail})
			_, _ = once.Do(ctx, st, "n", once.Every(time.Hour), func(context.Context, once.Run) error { return nil }, once.Options{Member: opts})
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			st := faultstore.New(memstore.New())
			provoke(t, ctx, st, tenure.Options{Trace: &tenure.Trace{Trouble: func(_, request string, _ error) {
				if request == code {
					cancel()
				}
			}}})
			if !errors.Is(ctx.Err(), context.Canceled) {
				t.Errorf("no trouble has the code %q", code)
			}
			testenv.Check(t, st.Close())
		})
	}
}
