package pgstore

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

// smallDisk mounts a disk of 2 MB that belongs to the user of the server.
func smallDisk(t *testing.T) string {
	t.Helper()
	data, err := os.Stat(server(t).Data())
	if err != nil {
		t.Fatal(err)
	}
	disk := server(t).Data() + "-" + rand.Text() // removed with the server
	if err := os.Mkdir(disk, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, fmt.Sprint("size=2m,mode=700,uid=", data.Sys().(*syscall.Stat_t).Uid)); err != nil {
		testenv.Missing(t, "disk", "run the tests as root, who may mount a small disk")
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(disk, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return disk
}

// A commit that finds no space has no effect, and says why. The leader keeps its term.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	disk := smallDisk(t)
	space := "disk" + strings.ToLower(rand.Text())
	exec1(t, url, "CREATE TABLESPACE "+space+" LOCATION "+connpool.Literal(disk))
	t.Cleanup(func() { exec1(t, url, "DROP SCHEMA tenure CASCADE"); exec1(t, url, "DROP TABLESPACE "+space) })
	st := open(t, url+"&default_tablespace="+space, Options{})
	l := campaign(t, st, "a", "x")
	if err := os.WriteFile(disk+"/ballast", make([]byte, 2<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("the disk is not full: %v", err)
	}
	large := make([]byte, 100_000)
	_, _ = rand.Read(large) // the server would compress zeros
	tx := store.Tx{Then: []store.Op{store.Put("data/small", nil, store.NoLease), store.Put("data/large", large, store.NoLease)}}
	if _, err := st.Commit(t.Context(), tx); !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "free some space") {
		t.Errorf("Commit returned %v, want an error that names the remedy", err)
	}
	if found, err := st.List(t.Context(), store.Prefix("data/")); err != nil || len(found.Entries) > 0 {
		t.Errorf("List returned %d entries and %v, want neither", len(found.Entries), err)
	}
	// A removed file would keep its space while a child of another test, between fork and exec, still has it open.
	if err := os.Truncate(disk+"/ballast", 0); err != nil {
		t.Fatal(err)
	}
	if _, err := st.Commit(t.Context(), tx); err != nil || !l.Held() {
		t.Errorf("with free space: %v; the term: %v", err, l.Cause())
	}
}
