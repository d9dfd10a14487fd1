package test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestInstallReplacesACopyThatRuns(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	dir := t.TempDir()
	path := filepath.Join(dir, "tenure")
	testenv.Check(t, os.WriteFile(filepath.Join(dir, ".tenure-install-1"), []byte("of a killed container"), 0o600))
	if out := w.do("install", dir).expect(0).stdout.String(); !strings.HasSuffix(out, " as "+path+"\n") {
		t.Errorf("printed %q", out)
	}
	w.binary = path
	leader := w.lead("a", "e", "--", "sleep", "1000")

	w.binary = ""
	testenv.Check(t, os.Chmod(path, 0o700)) // so the copy is no longer good
	w.do("install", dir).expect(0)
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o755 {
		t.Errorf("other users cannot run the copy: %v, %v", info, err)
	}
	if files, _ := filepath.Glob(dir + "/*"); !slices.Equal(files, []string{path}) {
		t.Errorf("the folder has %q", files)
	}
	w.binary = path
	w.do("install", dir).expect(0) // onto itself
	w.do("leader", "e").expect(0).says("a\n")
	leader.signal(syscall.SIGTERM)
	leader.expect(128 + int(syscall.SIGTERM))
}

func TestInstallOnAVolumeWithLittleRoom(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	volume := w.path("volume")
	w.mount(volume, "1m")
	testenv.Check(t, os.WriteFile(volume+"/tenure", []byte("old"), 0o755))
	w.do("install", volume).failsWith(1, "no space left", "MiB", "sizeLimit")
	files, _ := filepath.Glob(volume + "/*")
	if old, err := os.ReadFile(volume + "/tenure"); err != nil || string(old) != "old" || len(files) != 1 {
		t.Errorf("a failure has left %q, and %d bytes of the old copy: %v", files, len(old), err)
	}

	w.enlarge(volume, "1g")
	w.do("install", volume).expect(0)
	remount := func(flag uintptr) { testenv.Check(t, unix.Mount("", volume, "", unix.MS_REMOUNT|flag, "")) }
	remount(unix.MS_NOEXEC)
	w.do("install", volume).failsWith(1, "cannot be run", "noexec")

	file, err := os.OpenFile(volume+"/tenure", os.O_WRONLY, 0)
	testenv.Check(t, err)
	_, err = file.WriteString("damaged")
	testenv.Check(t, err)
	testenv.Check(t, file.Close())
	testenv.Eventually(t, "no new process has inherited the open file", func() bool {
		return unix.Mount("", volume, "", unix.MS_REMOUNT|unix.MS_RDONLY, "") == nil
	})
	w.do("install", volume).failsWith(1, "read-only", "without readOnly")
	remount(0)
	w.do("install", volume).expect(0)
	remount(unix.MS_RDONLY)
	w.do("install", volume).expect(0) // a pod that restarts writes nothing
}

func TestInstallRefusesABadFolder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	testenv.Check(t, os.WriteFile(w.path("file"), nil, 0o600))
	testenv.Check(t, os.MkdirAll(w.path("taken/tenure"), 0o700))
	w.refuse("install").failsWith(2, "want one argument")
	w.refuse("install", "").failsWith(2, "want one argument")
	w.refuse("install", w.path("absent")).failsWith(1, "the folder must exist", "emptyDir")
	w.refuse("install", w.path("file")).failsWith(1, "give a folder")
	w.refuse("install", w.path("taken")).failsWith(1, "is a directory", "remove it")
}
