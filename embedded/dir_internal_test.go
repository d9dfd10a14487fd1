package embedded

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// A directory can be opened again as soon as it is closed, even if the program is starting other
// processes at that moment.
func TestAClosedDirectoryIsFree(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	var starters sync.WaitGroup
	defer starters.Wait()
	defer cancel()
	for range 4 {
		starters.Go(func() {
			for ctx.Err() == nil {
				if err := exec.CommandContext(ctx, os.Args[0], "-test.run=^$").Run(); err != nil && ctx.Err() == nil {
					t.Error(err)
				}
			}
		})
	}
	path := t.TempDir()
	for i := range 1000 {
		d, err := openDir(ctx, path, "a", false)
		if err != nil {
			t.Fatalf("open %d: %v", i+1, err)
		}
		if err := d.close(); err != nil {
			t.Fatal(err)
		}
	}
}

// A link to itself stands for each fault of the host, because it also stops root.
func TestDataThatTheHostCannotOpenAreNotCalledDamagedOrLost(t *testing.T) {
	t.Parallel()
	d := &dir{path: t.TempDir()}
	testenv.Check(t, os.MkdirAll(filepath.Dir(d.database()), 0o700))
	for _, path := range []string{d.database(), d.wal()} {
		testenv.Check(t, os.Symlink(path, path))
	}
	for part, err := range map[string]error{"database": d.checkWhole(), "log": d.claim("a", false)} {
		if !errors.Is(err, syscall.ELOOP) || errors.Is(err, ErrDamaged) {
			t.Errorf("the %s: got %v", part, err)
		}
	}
	testenv.Check(t, os.Remove(d.database()))
	testenv.Check(t, os.WriteFile(d.database(), nil, 0o600))
	if err := d.checkWhole(); !errors.Is(err, ErrDamaged) {
		t.Errorf("an empty database: got %v", err)
	}
}

// A full disk can cut off the first write of a new database.
func TestAFirstStartThatFailedLeavesNoDamage(t *testing.T) {
	t.Parallel()
	d := &dir{path: t.TempDir()}
	testenv.Check(t, d.claim("a", false))
	testenv.Check(t, os.MkdirAll(filepath.Dir(d.database()), 0o700))
	for size, want := range map[int]error{0: nil, 4 << 10: nil, 16 << 10: ErrDamaged} {
		testenv.Check(t, os.WriteFile(d.database(), make([]byte, size), 0o600))
		testenv.Check(t, d.claim("a", false))
		if err := d.checkWhole(); !errors.Is(err, want) {
			t.Errorf("%d bytes: got %v", size, err)
		}
	}
}
