//go:build linux || darwin

package sqlitestore

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

const takeoverTime = claimSilence + claimTrust

// hostClock follows virtual time. A jump looks like a freeze to the processes of its host.
type hostClock struct {
	name   string
	boot   time.Time
	jumped atomic.Int64
}

func newHost(name string) *hostClock { return &hostClock{name: name, boot: time.Now().Add(-time.Hour)} }

func (c *hostClock) id() string                      { return c.name }
func (c *hostClock) kernel() (string, time.Duration) { return "", 0 }
func (c *hostClock) now() time.Duration              { return time.Since(c.boot) + time.Duration(c.jumped.Load()) }
func (c *hostClock) freeze(d time.Duration)          { c.jumped.Add(int64(d)) }

func (c *hostClock) claim(s *Store) *claim {
	return &claim{s: s, system: "NFS", mount: mount{boot: c.name}}
}

// open opens f as if the host had mounted it over NFS, and returns how long that took.
func (c *hostClock) open(ctx context.Context, t *testing.T, f file) (*Store, time.Duration, error) {
	began := time.Now()
	s, err := Open(ctx, string(f), Options{clock: c, newClaim: c.claim})
	if err == nil {
		testenv.CloseAtEnd(t, s)
	}
	return s, time.Since(began), err
}

func (c *hostClock) opens(t *testing.T, f file, after time.Duration) *Store {
	t.Helper()
	s, took, err := c.open(t.Context(), t, f)
	if err != nil || took < after || took > after+claimPoll {
		t.Fatalf("%s: Open returned %v after %v; want success after %v", c.name, err, took, after)
	}
	return s
}

func (c *hostClock) isRefused(ctx context.Context, t *testing.T, f file) {
	t.Helper()
	_, _, err := c.open(ctx, t, f)
	if !errors.Is(err, store.ErrUnsupported) || !strings.Contains(err.Error(), "NFS") || !strings.Contains(err.Error(), "database server") {
		t.Fatalf("%s: Open returned %v; want a refusal", c.name, err)
	}
}

// leaveClaim writes a claim that nobody renews.
func (c *hostClock) leaveClaim(t *testing.T, f file, state string) {
	t.Helper()
	out, err := os.Create(string(f) + hostSuffix)
	testenv.Check(t, err)
	testenv.Check(t, c.claim(nil).fill(out, state))
}

func tryPut(t *testing.T, s *Store) error {
	_, err := s.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
	return err
}

// withTwoHosts runs test in virtual time. It is not parallel: a process that another test forks holds our directory lock until its exec,
// and virtual time would race ahead meanwhile.
func withTwoHosts(t *testing.T, test func(t *testing.T, f file, a, b *hostClock)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(t, newFile(t), newHost("a"), newHost("b")) })
}

func TestSecondHostIsRefusedUntilTheLastHandleCloses(t *testing.T) {
	withTwoHosts(t, func(t *testing.T, f file, a, b *hostClock) {
		first, second := a.opens(t, f, 0), a.opens(t, f, 0)
		testenv.Check(t, first.Close())
		b.isRefused(t.Context(), t, f)
		short, cancel := context.WithTimeout(t.Context(), claimTrust)
		defer cancel()
		b.isRefused(short, t, f)
		f.open(t, Options{clock: b, newClaim: b.claim, ReadOnly: true})
		testenv.Check(t, tryPut(t, second))
		testenv.Check(t, second.Close())
		b.opens(t, f, 0)
	})
}

func TestOpenWaitsForAShortRunOnAnotherHost(t *testing.T) {
	withTwoHosts(t, func(t *testing.T, f file, a, b *hostClock) {
		const run = 3*claimPeriod + claimPoll/2
		s := a.opens(t, f, 0)
		time.AfterFunc(run, func() { _ = s.Close() })
		b.opens(t, f, run)
	})
}

func TestTakeoverAfterACrash(t *testing.T) {
	withTwoHosts(t, func(t *testing.T, f file, a, b *hostClock) {
		a.leaveClaim(t, f, held)
		b.opens(t, f, takeoverTime)
		b.opens(t, f, 0)
	})
}

// The previous host may not have noticed the takeover yet, so the wait must survive the process that began it.
func TestInterruptedTakeoverStillWaits(t *testing.T) {
	withTwoHosts(t, func(t *testing.T, f file, a, b *hostClock) {
		a.leaveClaim(t, f, held)
		ctx, cancel := context.WithTimeout(t.Context(), takeoverTime-claimPeriod)
		defer cancel()
		if _, _, err := b.open(ctx, t, f); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("Open returned %v", err)
		}
		b.opens(t, f, claimTrust)
	})
}

func TestOneOfSeveralHostsWins(t *testing.T) {
	for _, crashed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			f := newFile(t)
			if crashed {
				newHost("old").leaveClaim(t, f, held)
			}
			var winners atomic.Int32
			var all sync.WaitGroup
			for _, name := range []string{"a", "b", "c"} {
				all.Go(func() {
					if _, _, err := newHost(name).open(t.Context(), t, f); err == nil {
						winners.Add(1)
					} else if !errors.Is(err, store.ErrUnsupported) {
						t.Error(err)
					}
				})
			}
			all.Wait()
			if winners.Load() != 1 {
				t.Errorf("after a crash: %v; %d hosts use the file", crashed, winners.Load())
			}
		})
	}
}

func TestRivalOverwritesAPendingClaim(t *testing.T) {
	withTwoHosts(t, func(t *testing.T, f file, a, b *hostClock) {
		a.leaveClaim(t, f, pending)
		time.AfterFunc(claimPeriod, func() { b.leaveClaim(t, f, pending) })
		a.opens(t, f, claimTrust+takeoverTime)
	})
}

func TestFrozenHostLeavesTheFileAloneAfterATakeover(t *testing.T) {
	for name, meanwhile := range map[string]func(*testing.T, file){
		"the other host stays":    func(t *testing.T, f file) { newHost("b").leaveClaim(t, f, held) },
		"the other host has left": func(t *testing.T, f file) { testenv.Check(t, os.Remove(string(f)+hostSuffix)) },
		"the other host has removed the WAL": func(t *testing.T, f file) {
			testenv.Check(t, errors.Join(os.Remove(string(f)+hostSuffix), os.Remove(string(f)+"-wal")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTwoHosts(t, func(t *testing.T, f file, a, _ *hostClock) {
				s := a.opens(t, f, 0)
				testenv.Check(t, tryPut(t, s))
				before, err := os.ReadFile(string(f))
				testenv.Check(t, err)
				a.freeze(time.Minute)
				meanwhile(t, f)
				claim, _ := os.ReadFile(string(f) + hostSuffix)
				if err := tryPut(t, s); !errors.Is(err, store.ErrUnsupported) {
					t.Errorf("Commit returned %v", err)
				}
				time.Sleep(claimSilence) // virtual
				testenv.Check(t, s.Close())
				a.isRefused(t.Context(), t, f)
				after, _ := os.ReadFile(string(f))
				if now, _ := os.ReadFile(string(f) + hostSuffix); !bytes.Equal(before, after) || !bytes.Equal(claim, now) {
					t.Error("the database or the claim has changed")
				}
			})
		})
	}
}

func TestTakeoverDuringAWaitForTheLock(t *testing.T) {
	withTwoHosts(t, func(t *testing.T, f file, a, b *hostClock) {
		s := a.opens(t, f, 0)
		err := s.use(t.Context(), s.writer, <-s.writer, func(c *conn, _ bool) error {
			a.freeze(claimTrust)
			b.leaveClaim(t, f, held)
			_, err := s.lock(t.Context(), c)
			return err
		})
		if !errors.Is(err, store.ErrUnsupported) {
			t.Errorf("the transaction began with %v", err)
		}
	})
}

// Opening a connection creates and removes files, even before its first transaction.
func TestNoConnectionIsOpenedAfterATakeover(t *testing.T) {
	withTwoHosts(t, func(t *testing.T, f file, a, b *hostClock) {
		s := a.opens(t, f, 0)
		a.freeze(claimTrust)
		b.leaveClaim(t, f, held)
		err := s.use(t.Context(), s.writer, <-s.writer, func(*conn, bool) error { return nil })
		if !errors.Is(err, store.ErrUnsupported) {
			t.Errorf("got %v", err)
		}
	})
}

func TestOneHostKeepsItsClaim(t *testing.T) {
	withTwoHosts(t, func(t *testing.T, f file, a, b *hostClock) {
		s := a.opens(t, f, 0)
		a.freeze(time.Hour)
		testenv.Check(t, tryPut(t, s))
		for _, harm := range []func(string) error{os.Remove, func(path string) error { return os.Truncate(path, 0) }} {
			synctest.Wait()
			testenv.Check(t, harm(string(f)+hostSuffix))
			time.Sleep(claimPeriod + claimPoll/2) // virtual
			b.isRefused(t.Context(), t, f)
			testenv.Check(t, tryPut(t, s))
		}
	})
}

func TestClaimFollowsNoLink(t *testing.T) {
	for _, suffix := range []string{hostSuffix, usersSuffix} {
		f, target := newFile(t), filepath.Join(t.TempDir(), "target")
		testenv.Check(t, errors.Join(os.WriteFile(target, nil, 0o600), os.Symlink(target, string(f)+suffix)))
		if _, _, err := newHost("a").open(t.Context(), t, f); !errors.Is(err, errLink) {
			t.Errorf("%s: Open returned %v", suffix, err)
		}
	}
}

func TestSameMount(t *testing.T) {
	for _, c := range []struct {
		name string
		a, b mount
		same bool
	}{
		{"a container with its own boot ID", mount{"x", "k", "1"}, mount{"y", "k", "1"}, true},
		{"a process without the kernel's ID", mount{"x", "k", "1"}, mount{"x", "", "1"}, true},
		{"a second mount", mount{"x", "k", "1"}, mount{"x", "k", "2"}, false},
		{"another host", mount{"x", "k", "1"}, mount{"y", "l", "1"}, false},
		{"two old kernels", mount{"x", "", "1"}, mount{"y", "", "1"}, false},
	} {
		if c.a.same(c.b) != c.same {
			t.Errorf("%s: want same = %v", c.name, c.same)
		}
	}
}
