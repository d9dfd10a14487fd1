package regstore_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

var errBusy = retry.BusyError{Err: errors.New("status 503")}

// busy are registers on a server that fails some swaps. It records all requests.
type busy struct {
	regstore.Registers

	mu       sync.Mutex
	failures []bool // the next swaps fail; true means that the swap takes effect first
	requests []string
}

func (b *busy) fail(takesEffect ...bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.failures, b.requests = takesEffect, nil
}

func (b *busy) note(request, name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	kind, _, _ := strings.Cut(name, "-")
	b.requests = append(b.requests, request+" "+kind)
}

func (b *busy) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	b.note("load", name)
	return b.Registers.Load(ctx, name)
}

func (b *busy) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	b.note("swap", name)
	b.mu.Lock()
	failures := b.failures
	b.failures = failures[min(1, len(failures)):]
	b.mu.Unlock()
	if len(failures) == 0 {
		return b.Registers.Swap(ctx, name, old, value)
	}
	if failures[0] {
		_, _ = b.Registers.Swap(ctx, name, old, value)
	}
	return "", errBusy
}

func TestRequestsOfARenewalAfterABusyAnswer(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		takesEffect bool
		want        []string
	}{
		"the failed write had no effect": {false, []string{"swap lease", "swap lease"}},
		"the failed write took effect":   {true, []string{"swap lease", "swap lease", "load lease", "swap lease"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := &busy{Registers: regstore.NewMemory()}
				s := regstore.New(server, regstore.Options{Name: "busy"})
				defer s.Close()
				lease, err := s.Grant(t.Context(), time.Minute)
				testenv.Check(t, err)
				synctest.Wait()
				server.fail(c.takesEffect)
				heartbeat := retry.Heartbeat(t.Context(), false)
				if _, err := s.Renew(heartbeat, lease.ID); !errors.Is(err, errBusy) {
					t.Fatalf("the first renewal: %v", err)
				}
				synctest.Wait()
				_, err = s.Renew(heartbeat, lease.ID)
				testenv.Check(t, err)
				if synctest.Wait(); !slices.Equal(server.requests, c.want) {
					t.Errorf("got %q, want %q", server.requests, c.want)
				}
			})
		})
	}
}

func TestRenewalAfterABusyAnswerNoticesThatTheLeaseHasEnded(t *testing.T) {
	t.Parallel()
	for _, register := range [][]byte{[]byte("ended"), nil} { // the first and the last step of ending a lease
		synctest.Test(t, func(t *testing.T) {
			memory := regstore.NewMemory()
			server := &busy{Registers: memory}
			s := regstore.New(server, regstore.Options{Name: "busy"})
			defer s.Close()
			lease, err := s.Grant(t.Context(), time.Minute)
			testenv.Check(t, err)
			server.fail(false)
			if _, err := s.Renew(retry.Heartbeat(t.Context(), false), lease.ID); err == nil {
				t.Fatal("the renewal has not failed")
			}
			name := fmt.Sprintf("lease-%016x", uint64(lease.ID))
			_, version, err := memory.Load(t.Context(), name)
			testenv.Check(t, err)
			_, err = memory.Swap(t.Context(), name, version, register)
			testenv.Check(t, err)
			if _, err := s.Renew(t.Context(), lease.ID); !errors.Is(err, store.ErrLeaseNotFound) {
				t.Errorf("with the register %q: got %v, want ErrLeaseNotFound", register, err)
			}
		})
	}
}

func TestCommitIsRepeatedAfterABusyAnswerAndAppliedOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		failures []bool
		want     error
		writes   store.Revision
	}{
		"two failures":            {[]bool{false, false}, nil, 1},
		"the first copy succeeds": {[]bool{true}, store.ErrUnavailable, 1},
		"all copies fail":         {make([]bool, 6), store.ErrUnavailable, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := &busy{Registers: regstore.NewMemory()}
				s := regstore.New(server, regstore.Options{Name: "busy"})
				defer s.Close()
				put := store.Tx{Then: []store.Op{store.Put("data/a", nil, store.NoLease)}}
				first, err := s.Commit(t.Context(), put)
				testenv.Check(t, err)
				server.fail(c.failures...)
				if _, err := s.Commit(t.Context(), put); !errors.Is(err, c.want) {
					t.Errorf("got %v, want %v", err, c.want)
				}
				l, err := s.List(t.Context(), store.Keys("data/a"))
				testenv.Check(t, err)
				if writes := l.Revision - first.Revision; writes != c.writes {
					t.Errorf("%d writes have taken effect, want %d", writes, c.writes)
				}
			})
		})
	}
}

// throttling imitates a driver whose server says Retry-After to every read. Only a heartbeat sees that answer; other callers wait.
type throttling struct{ regstore.Registers }

const retryAfter = 200 * time.Millisecond

func (d throttling) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	if retry.IsHeartbeat(ctx) {
		return nil, "", retry.BusyError{Err: errBusy.Err, Wait: retryAfter}
	}
	retry.Sleep(ctx, retryAfter)
	return d.Registers.Load(ctx, name)
}

func TestOnlyTheHeartbeatOfASharedReadFailsOnABusyServer(t *testing.T) {
	t.Parallel()
	for _, order := range [][]bool{{false, false, true}, {false, true, false}} { // the first read makes the other two share a request
		synctest.Test(t, func(t *testing.T) {
			s := regstore.New(throttling{regstore.NewMemory()}, regstore.Options{Name: "busy"})
			defer s.Close()
			var reads sync.WaitGroup
			for _, heartbeat := range order {
				reads.Go(func() {
					ctx := t.Context()
					if heartbeat {
						ctx = retry.Heartbeat(ctx, false)
					}
					_, err := s.List(ctx, store.Keys("a"))
					if _, busy := retry.Busy(err); heartbeat && !busy || !heartbeat && err != nil {
						t.Errorf("order %v, heartbeat %v: %v", order, heartbeat, err)
					}
				})
				synctest.Wait()
			}
			reads.Wait()
		})
	}
}
