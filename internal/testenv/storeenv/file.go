//go:build unix

package storeenv

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// File is the Server of an SQLite store.
type File struct {
	Path string

	tb     testing.TB
	locked *os.File // nil unless writers are blocked
}

func newFile(tb testing.TB) *File {
	f := &File{Path: filepath.Join(tb.TempDir(), "tenure.db"), tb: tb}
	testenv.CloseAtEnd(tb, f)
	return f
}

const (
	walWriteLock = 120 // the byte in the shared-memory file; see SQLite's wal.c
	ofdSetLockW  = 38  // F_OFD_SETLKW of Linux, which package syscall lacks
)

// Kill takes SQLite's write lock. The lock belongs to the open file: one that belongs to the
// process would end when the test closes the file anywhere else.
func (f *File) Kill() {
	f.tb.Helper()
	if runtime.GOOS != "linux" {
		testenv.Missing(f.tb, "linux", "only Linux has the locks that block the writers of SQLite")
	}
	if f.locked != nil {
		return
	}
	var err error
	f.locked, err = os.OpenFile(f.Path+"-shm", os.O_RDWR|os.O_CREATE, 0o600)
	testenv.Check(f.tb, err)
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Start: walWriteLock, Len: 1}
	for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
		err = syscall.FcntlFlock(f.locked.Fd(), ofdSetLockW, &lock)
	}
	testenv.Check(f.tb, err)
}

// Run releases the lock of Kill.
func (f *File) Run(context.Context) error { return f.Close() }

// Erase removes the database with its log.
func (f *File) Erase() (err error) {
	for _, suffix := range []string{"", "-wal", "-shm"} {
		if failed := os.Remove(f.Path + suffix); !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// Close releases the lock of Kill.
func (f *File) Close() error {
	if f.locked == nil {
		return nil
	}
	defer func() { f.locked = nil }()
	return f.locked.Close()
}
