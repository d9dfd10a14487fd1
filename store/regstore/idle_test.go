package regstore_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// overhead is the bytes of a request and its reply, without a value.
const overhead = 500

// metered are registers with a BookMirror, as a driver makes them. They count their bytes.
type metered struct {
	*regstore.BookMirror
	server *regstore.Memory
	bytes  *atomic.Int64
}

func newMetered(server *regstore.Memory, bytes *atomic.Int64) *metered {
	m := &metered{server: server, bytes: bytes}
	order := func(v regstore.Version) uint64 {
		n, _ := strconv.ParseUint(string(v), 10, 64) // 0 for a register that does not exist
		return n
	}
	same := func(ctx context.Context, version regstore.Version) (bool, error) {
		bytes.Add(overhead)
		_, now, err := server.Load(ctx, regstore.Book)
		return now == version, err
	}
	m.BookMirror = regstore.NewBookMirror(order, m.Load, same, func(ctx context.Context) error {
		for {
			value, now, err := m.Load(ctx, regstore.Book)
			if err != nil {
				return err
			}
			m.Begin(order(now), map[string]regstore.State{regstore.Book: {Version: now, Value: value}})
			if err := server.Changed(ctx, regstore.Book, now); err != nil {
				return err
			}
		}
	})
	return m
}

func (m *metered) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	value, version, err := m.server.Load(ctx, name)
	m.bytes.Add(overhead + int64(len(value)))
	return value, version, err
}

func (m *metered) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	m.bytes.Add(overhead + int64(len(value)))
	return m.server.Swap(ctx, name, old, value)
}

func (m *metered) Limit() int   { return 0 }
func (m *metered) Close() error { m.Stop(); return nil }

func put(t *testing.T, st store.Store, key string, value []byte) {
	t.Helper()
	if _, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(key, value, store.NoLease)}}); err != nil {
		t.Fatal(err)
	}
}

// idleBytes returns the bytes of a candidate in the minute after all have joined. The store also has so many bytes of data.
func idleBytes(t *testing.T, members, data int) (each int64) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var bytes atomic.Int64
		var campaigns sync.WaitGroup
		defer campaigns.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		server := regstore.NewMemory()
		for i := range members {
			st := open(newMetered(server, &bytes))
			t.Cleanup(func() { _ = st.Close() })
			if i == 0 {
				put(t, st, "data/records", make([]byte, data))
			}
			m, err := tenure.Join(t.Context(), st, tenure.Options{ID: fmt.Sprint("m", i)})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = m.Close() })                                            // the count is complete
			campaigns.Go(func() { _, _ = m.Campaign(ctx, "x", tenure.CampaignOptions{}) }) // all but one wait to the end
			time.Sleep(10 * time.Millisecond)                                              // virtual
		}
		time.Sleep(5 * time.Second) // virtual
		bytes.Store(0)
		time.Sleep(time.Minute) // virtual
		each = bytes.Load() / int64(members)
	})
	return each
}

func TestTheBytesOfAnIdleMemberDoNotGrow(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	few, many, full := idleBytes(t, 3, 0), idleBytes(t, 50, 0), idleBytes(t, 3, 60_000)
	t.Logf("%d bytes a minute among 3, %d among 50, and %d with a large book", few, many, full)
	if few == 0 || max(many, full) > few*3/2 {
		t.Error("the bytes have grown by more than a half")
	}
}

// restorable are registers that check a version by its number, which can repeat. Their waits fail at a restore, if it is noticed.
type restorable struct {
	now      atomic.Pointer[regstore.Memory]
	history  atomic.Int64
	restored chan struct{}
}

func (r *restorable) whole(number regstore.Version) regstore.Version {
	if number == "" {
		return ""
	}
	return regstore.Version(fmt.Sprint(r.history.Load())) + number
}

func numberOf(v regstore.Version) regstore.Version { return v[min(1, len(v)):] }

func (r *restorable) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	value, number, err := r.now.Load().Load(ctx, name)
	return value, r.whole(number), err
}

func (r *restorable) Refresh(ctx context.Context, name string, known regstore.Version) ([]byte, regstore.Version, error) {
	value, version, err := r.Load(ctx, name)
	if numberOf(version) == numberOf(known) {
		return nil, known, err
	}
	return value, version, err
}

func (r *restorable) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	number, err := r.now.Load().Swap(ctx, name, numberOf(old), value)
	return r.whole(number), err
}

func (r *restorable) Changed(ctx context.Context, _ string, _ regstore.Version) error {
	select {
	case <-r.restored:
		return errors.New("the connection was lost")
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *restorable) Limit() int   { return 0 }
func (r *restorable) Close() error { return nil }

func TestAVersionThatRepeatsDoesNotHideARestore(t *testing.T) {
	t.Parallel()
	for _, follows := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			history := func(value string) *regstore.Memory {
				m := regstore.NewMemory()
				st := open(m)
				defer func() { _ = st.Close() }()
				put(t, st, "k", []byte(value))
				return m
			}
			r := &restorable{restored: make(chan struct{}, 1)}
			r.now.Store(history("lost"))
			st := open(r)
			defer func() { _ = st.Close() }()
			if follows {
				for _, err := range st.Watch(t.Context(), "", 0) {
					if err != nil {
						t.Fatal(err)
					}
					break
				}
			}
			showsLost := func() bool {
				l, err := st.List(t.Context(), store.Keys("k"))
				return err == nil && string(l.Entry("k").Value) == "lost"
			}
			if !showsLost() {
				t.Fatal("the first listing is wrong")
			}
			r.now.Store(history("kept"))
			r.history.Add(1)
			r.restored <- struct{}{}
			synctest.Wait()
			if showsLost() {
				t.Errorf("follows %v: a listing shows the lost history", follows)
			}
		})
	}
}
