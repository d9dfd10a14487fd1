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
	locked []*os.File // empty unless writers are blocked
	// opened stay open until the test ends. A process that closes a file loses the locks that its own
	// connections to SQLite have on that file.
	opened []*os.File
}

func newFile(tb testing.TB) *File {
	f := &File{Path: filepath.Join(tb.TempDir(), "tenure.db"), tb: tb}
	tb.Cleanup(func() { // the guard of a killed member may still write, and TempDir tries only once
		testenv.Eventually(tb, "the store's folder is removed", func() bool { return os.RemoveAll(filepath.Dir(f.Path)) == nil })
	})
	testenv.CloseAtEnd(tb, f)
	return f
}

// The locks of SQLite; see its wal.c and os.h.
const (
	walWriteLock = 120        // byte in the shared-memory file
	walInUseLock = 128        // byte in the same file
	sharedLock   = 0x40000002 // first byte of the readers' range in the database
	ofdSetLockW  = 38         // F_OFD_SETLKW of Linux, which package syscall lacks
)

// Kill takes SQLite's write lock. The lock belongs to the open file: one that belongs to the
// process would end when the test closes the file anywhere else.
func (f *File) Kill() {
	f.tb.Helper()
	if runtime.GOOS != "linux" {
		testenv.Missing(f.tb, "linux", "only Linux has the locks that block the writers of SQLite")
	}
	if len(f.locked) > 0 {
		return
	}
	// Every connection has the two read locks. Without them, the last connection would remove the
	// shared-memory file with the write lock, and the first one would clear the file.
	f.lock(f.Path, syscall.Flock_t{Type: syscall.F_RDLCK, Start: sharedLock, Len: 1})
	f.lock(f.Path+"-shm", syscall.Flock_t{Type: syscall.F_RDLCK, Start: walInUseLock, Len: 1})
	f.lock(f.Path+"-shm", syscall.Flock_t{Type: syscall.F_WRLCK, Start: walWriteLock, Len: 1})
}

func (f *File) lock(path string, lock syscall.Flock_t) {
	f.tb.Helper()
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	testenv.Check(f.tb, err)
	f.opened, f.locked = append(f.opened, file), append(f.locked, file)
	testenv.Check(f.tb, setLock(file, lock))
}

func setLock(file *os.File, lock syscall.Flock_t) error {
	for {
		if err := syscall.FcntlFlock(file.Fd(), ofdSetLockW, &lock); !errors.Is(err, syscall.EINTR) {
			return err
		}
	}
}

// Run releases the locks of Kill.
func (f *File) Run(context.Context) (err error) {
	for _, file := range f.locked {
		err = errors.Join(err, setLock(file, syscall.Flock_t{Type: syscall.F_UNLCK}))
	}
	f.locked = nil
	return err
}

// Erase removes the database with its log.
func (f *File) Erase() (err error) {
	for _, suffix := range []string{"", "-wal", "-shm"} {
		if failed := os.Remove(f.Path + suffix); !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// Close releases the locks of Kill, and closes their files.
func (f *File) Close() (err error) {
	for _, file := range f.opened {
		err = errors.Join(err, file.Close())
	}
	f.locked, f.opened = nil, nil
	return err
}
