package embedded_test

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/internal/testenv"
)

// memoryDir returns a temporary folder for the data of a server, in memory if there is room. A
// server syncs each commit. On a disk that other tests write to, one sync can outlast a lease.
func memoryDir(t *testing.T) string {
	t.Helper()
	const memory, room = "/dev/shm", 4 << 30 // each server reserves 128 MB for its log
	var fs unix.Statfs_t
	if err := unix.Statfs(memory, &fs); err != nil || fs.Bavail*uint64(fs.Bsize) < room {
		return t.TempDir()
	}
	dir, err := os.MkdirTemp(memory, "tenure-embedded-") //nolint:usetesting // t.TempDir is on the disk
	testenv.Check(t, err)
	t.Cleanup(func() { testenv.Check(t, os.RemoveAll(dir)) })
	return dir
}
