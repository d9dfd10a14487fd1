//go:build linux || darwin

package sqlitestore

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// lockFolder takes an exclusive lock on the directory, which stops other processes from creating or removing the store's files. It returns
// false if another process holds the lock. If the directory is unreadable, lockFolder succeeds without locking. That is acceptable, because
// the lock only guards against a race that lasts microseconds.
func lockFolder(path string) (unlock func(), ok bool) { return flock(path, unix.LOCK_EX) }

// shareFolder takes a shared lock on the directory, so that no other process creates or removes the store's files while we open them. After
// 100 ms it proceeds without the lock, because some programs lock their data directory permanently.
func shareFolder(path string) (unlock func()) {
	for end := time.Now().Add(100 * time.Millisecond); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if unlock, ok := flock(path, unix.LOCK_SH); ok {
			return unlock
		}
	}
	return func() {}
}

func flock(path string, how int) (unlock func(), ok bool) {
	f, err := os.Open(path)
	if err != nil {
		return func() {}, true
	}
	if err := unix.Flock(int(f.Fd()), how|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		_ = f.Close()
		return nil, false
	}
	return func() { _ = f.Close() }, true
}

// copyOwner gives f the same owner as the database if we are running as root. SQLite does the same for its -wal and -shm files.
func copyOwner(f *os.File, db os.FileInfo) {
	if st, ok := db.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 {
		_ = f.Chown(int(st.Uid), int(st.Gid))
	}
}

// noFollow makes open fail on a symbolic link, and keeps it from blocking on a named pipe.
const noFollow = unix.O_NOFOLLOW | unix.O_NONBLOCK

// foreignHardLink reports whether we are root and the auxiliary file side may be a hard link planted to trick us into writing to another
// file. That is the case if it has several links and the database's users could not write it themselves. Several links alone are harmless:
// backups made with "cp -l" create them.
func foreignHardLink(side os.FileInfo, database string) bool {
	st, ok := side.Sys().(*syscall.Stat_t)
	if !ok || st.Nlink < 2 || os.Geteuid() != 0 {
		return false
	}
	var db syscall.Stat_t
	if syscall.Lstat(database, &db) != nil {
		return true
	}
	mode := side.Mode().Perm()
	return db.Uid != st.Uid && mode&0o002 == 0 && (db.Gid != st.Gid || mode&0o020 == 0)
}

// lockShared takes a shared lock on f, and returns false if somebody holds an exclusive one. On a file system without locks it always
// succeeds, and lockExclusive never does.
func lockShared(f *os.File) bool {
	return !errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB), unix.EWOULDBLOCK)
}

func lockExclusive(f *os.File) bool { return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil }

func unlockFile(f *os.File) { _ = unix.Flock(int(f.Fd()), unix.LOCK_UN) } // closing f would unlock it, too

// deviceOf returns the number of the device that holds dir. Two mounts have the same number only if they share their caches and locks.
func deviceOf(dir string) string {
	var info unix.Stat_t
	_ = unix.Stat(dir, &info) // opening the file reports the error
	return fmt.Sprint(info.Dev)
}
