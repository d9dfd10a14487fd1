package natsstore

import (
	"errors"
	"os"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// A server with older files gives out the same numbers again.
func TestNotificationsGoOnAfterARestore(t *testing.T) {
	t.Parallel()
	srv := testenv.Own(t, natstest.Start)
	r, err := connect(t.Context(), srv.URL(), Options{})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	put := func(value string) {
		testenv.Eventually(t, "a write", func() bool { // the client may be reconnecting
			_, version, err := r.Load(t.Context(), regstore.Book)
			if err == nil {
				_, err = r.Swap(t.Context(), regstore.Book, version, []byte(value))
			}
			return err == nil
		})
	}
	awaitNotice := func(want string) {
		testenv.Eventually(t, "a notification of "+want, func() bool { value, _, _ := r.Peek(regstore.Book); return string(value) == want })
	}
	put("kept")
	backup := t.TempDir()
	testenv.Check(t, srv.Process().Freeze(t.Context()))
	testenv.Check(t, os.CopyFS(backup, os.DirFS(srv.Data())))
	testenv.Check(t, srv.Process().Thaw())
	for range 10 {
		put("lost")
	}
	testenv.Check(t, r.Changed(t.Context(), regstore.Book, "")) // starts to follow
	awaitNotice("lost")

	testenv.Check(t, srv.Erase())
	testenv.Check(t, os.CopyFS(srv.Data(), os.DirFS(backup)))
	testenv.Check(t, srv.Run(t.Context()))
	put("new")
	awaitNotice("new")
}

func TestAReaderShowsAStoreThatHasLostItsData(t *testing.T) {
	t.Parallel()
	srv := testenv.Own(t, natstest.Start)
	writer, err := Open(t.Context(), srv.URL(), Options{})
	testenv.Check(t, err)
	_, err = writer.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
	testenv.Check(t, errors.Join(err, writer.Close()))
	reader, err := Open(t.Context(), srv.URL(), Options{ReadOnly: true})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, reader)
	shows := func(entries int) func() bool {
		return func() bool {
			l, err := reader.List(t.Context(), store.Keys("k"))
			return err == nil && len(l.Entries) == entries
		}
	}
	testenv.Eventually(t, "the reader shows the key", shows(1))
	testenv.Check(t, srv.Erase())
	testenv.Check(t, srv.Run(t.Context()))
	testenv.Eventually(t, "the reader shows the empty store", shows(0))
}

// After a restore, another write gets the number of a lost one. A handle that remembers the lost write must not replace it.
func TestAVersionOfALostHistoryIsRefused(t *testing.T) {
	t.Parallel()
	srv := testenv.Own(t, natstest.Start)
	open := func() *registers {
		r, err := connect(t.Context(), srv.URL(), Options{})
		testenv.Check(t, err)
		testenv.CloseAtEnd(t, r)
		return r
	}
	paused := open()
	lost, err := paused.Swap(t.Context(), "k", "", []byte("lost"))
	testenv.Check(t, err)
	testenv.Check(t, srv.Erase())
	testenv.Check(t, srv.Run(t.Context()))
	other := open()
	kept, err := other.Swap(t.Context(), "k", "", []byte("kept"))
	testenv.Check(t, err)
	if number(kept) != number(lost) || kept == lost {
		t.Errorf("versions %q and %q; want two versions with one number", lost, kept)
	}
	if _, err := paused.Swap(t.Context(), "k", lost, []byte("stale")); !errors.Is(err, regstore.ErrRefused) {
		t.Errorf("a swap from the lost version: %v, want a refusal", err)
	}
	if value, _, err := other.Load(t.Context(), "k"); err != nil || string(value) != "kept" {
		t.Errorf("read %q, %v", value, err)
	}
}
