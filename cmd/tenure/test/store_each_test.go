//go:build unix

package test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// TestEachStoreCanBeStoppedCutOffAndEmptied checks the faults of package storeenv. A test that
// relies on a fault would pass for no reason if the fault had no effect.
func TestEachStoreCanBeStoppedCutOffAndEmptied(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	storeenv.Each(t, storeenv.Own, func(t *testing.T, s *storeenv.Store) {
		link := s.Link()
		direct, linked := connectTo(t, s.URL), connectTo(t, link.URL)
		linked.writes("before")
		link.Cut()
		linked.cannotWrite("over a cut link")
		if s.Kind != storeenv.SQLite { // there a cut blocks all clients
			direct.writes("before")
		}
		link.Heal()
		linked.writes("healed")
		linked.close()

		s.Stop()
		direct.cannotWrite("to a stopped store")
		direct.close()
		ctx, cancel := context.WithTimeout(t.Context(), blockedFor)
		defer cancel()
		if st, err := stores.OpenToWrite(ctx, s.URL); err == nil {
			late := storeClient{t, st}
			late.cannotWrite("to a stopped store as its only client")
			late.close()
		}
		s.Restart()
		restarted := connectTo(t, s.URL)
		restarted.finds("before", "healed")
		restarted.writes("restarted")
		restarted.close() // or it would notice the loss, and hold the store

		s.Empty()
		emptied := connectTo(t, s.URL)
		emptied.writes("emptied")
		emptied.finds("emptied")
	})
}

// blockedFor is how long a write must not succeed. A busy machine can only make that easier.
const blockedFor = 500 * time.Millisecond

// storeClient is a handle on a store, opened as the command opens it.
type storeClient struct {
	t  *testing.T
	st store.Store
}

func connectTo(t *testing.T, url string) storeClient {
	t.Helper()
	c := storeClient{t: t}
	c.retry(func(ctx context.Context) (err error) {
		c.st, err = stores.OpenToWrite(ctx, url)
		return err
	})
	t.Cleanup(func() { _ = c.st.Close() }) // the test may have closed it
	return c
}

// retry repeats a request until it succeeds. Drivers limit each request, and a busy machine may
// exceed the limit.
func (c storeClient) retry(request func(context.Context) error) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()
	var last error
	if err := testenv.Poll(ctx, func() (bool, error) {
		last = request(ctx)
		return last == nil, nil
	}); err != nil {
		c.t.Fatal(errors.Join(err, last))
	}
}

func (c storeClient) put(ctx context.Context, key string) error {
	_, err := c.st.Commit(ctx, store.Tx{Then: []store.Op{store.Put(key, nil, store.NoLease)}})
	return err
}

func (c storeClient) writes(name string) {
	c.t.Helper()
	c.retry(func(ctx context.Context) error { return c.put(ctx, "written/"+name) })
}

// cannotWrite uses a key that finds ignores, because the request may arrive after the fault.
func (c storeClient) cannotWrite(where string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), blockedFor)
	defer cancel()
	if c.put(ctx, "blocked") == nil {
		c.t.Errorf("a client writes %s", where)
	}
}

// finds fails unless the store has exactly these names from writes.
func (c storeClient) finds(names ...string) {
	c.t.Helper()
	var l store.Listing
	c.retry(func(ctx context.Context) (err error) {
		l, err = c.st.List(ctx, store.Prefix("written/"))
		return err
	})
	var found []string
	for _, e := range l.Entries {
		found = append(found, e.Key[len("written/"):])
	}
	if !slices.Equal(found, names) {
		c.t.Errorf("the store has %q, want %q", found, names)
	}
}

func (c storeClient) close() {
	c.t.Helper()
	testenv.Check(c.t, c.st.Close())
}
