package regstore_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// distant are registers whose swaps take 10 ms. The first one hangs until its context ends.
type distant struct {
	regstore.Registers
	swaps atomic.Int64
}

func (d *distant) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if d.swaps.Add(1) == 1 {
		<-ctx.Done()
	}
	time.Sleep(10 * time.Millisecond) // virtual time
	return d.Registers.Swap(ctx, name, old, value)
}

func TestTheCommitsOfAHandleDoNotCompete(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		registers := &distant{Registers: regstore.NewMemory()}
		st := open(registers)
		var hanging, others sync.WaitGroup
		defer hanging.Wait()
		defer func() { _ = st.Close() }()
		put := func(key int) error {
			_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(fmt.Sprint(key), nil, store.NoLease)}})
			return err
		}
		registers.swaps.Store(1) // the write that founds the store must not hang
		if _, err := st.List(t.Context(), store.Keys("a")); err != nil {
			t.Fatal(err)
		}
		registers.swaps.Store(0)
		hanging.Go(func() { _ = put(-1) })
		synctest.Wait()
		for key := range 50 {
			others.Go(func() {
				if err := put(key); err != nil {
					t.Error(err)
				}
			})
		}
		others.Wait()
		if n := registers.swaps.Load(); n != 2 {
			t.Errorf("51 commits took %d swaps", n)
		}
	})
}

// racing are registers whose swaps take 50 ms. They note if two are in flight.
type racing struct {
	*regstore.Memory
	swaps   atomic.Int64
	overlap atomic.Bool
}

func (d *racing) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if d.swaps.Add(1) > 1 {
		d.overlap.Store(true)
	}
	defer d.swaps.Add(-1)
	time.Sleep(50 * time.Millisecond) // virtual
	return d.Memory.Swap(ctx, name, old, value)
}

func TestAChangeThatLosesAgainstOtherHandlesKeepsItsTurn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := regstore.NewMemory()
		handles := []*racing{{Memory: m}, {Memory: m}, {Memory: m}}
		var commits sync.WaitGroup
		for h, registers := range handles {
			st := open(registers)
			t.Cleanup(func() { _ = st.Close() })
			for i := range 20 {
				commits.Go(func() {
					if _, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(fmt.Sprint(h, "-", i), nil, store.NoLease)}}); err != nil {
						t.Error(err)
					}
				})
			}
		}
		commits.Wait()
		for h, registers := range handles {
			if registers.overlap.Load() {
				t.Errorf("the swaps of handle %d have competed with each other", h)
			}
		}
	})
}
