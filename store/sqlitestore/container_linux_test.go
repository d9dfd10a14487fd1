package sqlitestore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// childBoot names a file that a child reads instead of its boot ID, as in a container.
const childBoot = "SQLITESTORE_TEST_BOOT"

// noBoot, as the value of childBoot, hides the boot ID as systemd's ProcSubset=pid does.
const noBoot = "none"

func enterContainer() error {
	if os.Getenv(childBoot) == noBoot {
		return unix.Mount("proc", "/proc", "proc", 0, "subset=pid")
	}
	if path := os.Getenv(childBoot); path != "" {
		return unix.Mount(path, "/proc/sys/kernel/random/boot_id", "", unix.MS_BIND, "")
	}
	return nil
}

// A process in a container with its own boot ID, and a process of the host, write to one file in
// turn. Neither may take the file over.
func TestContainerAndHostShareAFile(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	boot := filepath.Join(t.TempDir(), "boot_id")
	write(t, boot, "00000000-1111-2222-3333-444444444444\n")
	shareWithContainer(t, boot)
}

func TestAProcessWithoutABootIDSharesAFile(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	shareWithContainer(t, noBoot)
}

func shareWithContainer(t *testing.T, boot string) {
	t.Helper()
	f := newFile(t)
	s := f.open(t, Options{})
	if kernel, _ := s.clock.kernel(); kernel == "" {
		t.Skip("this kernel does not say which it is; TestTakeOverPutsNobodyOut is for such")
	}
	cmd := f.command("put")
	cmd.Env = append(cmd.Env, childBoot+"="+boot)
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	p, err := begin(t, cmd)
	if errors.Is(err, fs.ErrPermission) {
		testenv.Missing(t, "namespace", "run the tests as root, who may make namespaces")
	}
	if err != nil {
		t.Fatal(err)
	}
	p.expect("ready")
	for i := range 5 {
		p.tell(strconv.Itoa(i))
		if rev := p.expect(""); rev != strconv.Itoa(2*i+1) {
			t.Fatalf("the container wrote revision %s", rev)
		}
		if rev := put(t, s, "host", "", store.NoLease); rev != store.Revision(2*i+2) {
			t.Fatalf("the host wrote revision %d", rev)
		}
	}
	if n := adoptions(t, s); n != 0 {
		t.Errorf("the file was taken over %d times", n)
	}
}
