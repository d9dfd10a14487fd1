//go:build unix

package command

import (
	"fmt"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
)

func expectContent(t *testing.T, file, want string) {
	t.Helper()
	synctest.Wait()
	got, err := os.ReadFile(file)
	testenv.Check(t, err)
	equal(t, string(got), want)
}

func countFiles(t *testing.T, dir string) int {
	files, err := os.ReadDir(dir)
	testenv.Check(t, err)
	return len(files)
}

func TestWatchKeepsAFile(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		dir := t.TempDir()
		watch := w.start("watch n --write", dir+"/leader")
		expectContent(t, dir+"/leader", "")
		if info, err := os.Stat(dir + "/leader"); err != nil || info.Mode().Perm()&0o600 != 0o600 {
			t.Errorf("%v, %v", info, err)
		}
		a := w.join("n", tenure.Options{ID: "a", Endpoint: "10.0.0.1:80"})
		first := fmt.Sprintf("a\t10.0.0.1:80\t%d\n", w.token("n"))
		expectContent(t, dir+"/leader", first)
		b := w.member("n", "b")
		w.do("transfer n --to b --yes").expect(0)
		second := fmt.Sprintf("b\t\t%d\n", w.token("n"))
		expectContent(t, dir+"/leader", second)

		asJSON := w.start("watch n --json --write", dir+"/leader.json")
		expectContent(t, dir+"/leader.json", w.do("leader n --json").expect(0).out())
		a.leave()
		b.leave()
		expectContent(t, dir+"/leader", "")
		expectContent(t, dir+"/leader.json", "")
		equal(t, watch.stop().says("").stderr.String(), "")
		equal(t, asJSON.stop().says("").stderr.String(), "")
		equal(t, countFiles(t, dir), 2)
	})
}

// The watch writes to the target of a link, and keeps the permissions of the file.
func TestWatchKeepsWhatTheFileIs(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		dir := t.TempDir()
		testenv.Check(t, os.WriteFile(dir+"/target", []byte("old"), 0o600))
		testenv.Check(t, os.Chmod(dir+"/target", 0o640))
		testenv.Check(t, os.Symlink("target", dir+"/link"))
		watch := w.start("watch n --write", dir+"/link")
		expectContent(t, dir+"/target", "")
		w.member("n", "a")
		expectContent(t, dir+"/target", fmt.Sprintf("a\t\t%d\n", w.token("n")))
		if info, err := os.Lstat(dir + "/link"); err != nil || info.Mode()&os.ModeSymlink == 0 {
			t.Errorf("the link is %v (%v)", info, err)
		}
		if info, err := os.Stat(dir + "/target"); err != nil || info.Mode().Perm() != 0o640 {
			t.Errorf("the file is %v (%v)", info, err)
		}
		watch.stop()
		expectContent(t, dir+"/target", fmt.Sprintf("a\t\t%d\n", w.token("n"))) // it stays after the watch
	})
}

// A failed write is reported once, and retried.
func TestWatchWritesAgainWhenItCan(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		dir := t.TempDir()
		testenv.Check(t, os.Mkdir(dir+"/dir", 0o700))
		watch := w.start("watch n --write", dir+"/dir/leader")
		expectContent(t, dir+"/dir/leader", "")
		testenv.Check(t, os.RemoveAll(dir+"/dir"))
		w.member("n", "a")
		pass(5 * time.Second)
		testenv.Check(t, os.Mkdir(dir+"/dir", 0o700))
		pass(time.Minute)
		expectContent(t, dir+"/dir/leader", fmt.Sprintf("a\t\t%d\n", w.token("n")))
		watch.stop().expectOneError("/dir/", "trying again")
	})
}

func TestWatchRefusesWhatCannotBeTheFile(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		dir := t.TempDir()
		testenv.Check(t, os.Symlink("nowhere", dir+"/dangling"))
		testenv.Check(t, os.Mkdir(dir+"/dir", 0o700))
		testenv.Check(t, os.WriteFile(dir+"/file", nil, 0o600))
		w.do("watch n --write=").fails(cli.ExitUsage, "--write is empty")
		w.do("watch n --write", dir+"/dir").fails(cli.ExitFailed, "dir is a directory: give a file in it")
		w.do("watch n --write", dir+"/dangling").fails(cli.ExitFailed, "broken link")
		testenv.Check(t, syscall.Mkfifo(dir+"/pipe", 0o600))
		w.do("watch n --write", dir+"/pipe").fails(cli.ExitFailed, "pipe is not a regular file, and would be replaced by one")
		w.do("watch n --write", dir+"/none/leader").fails(cli.ExitFailed, "none: no such file or directory: create the directory first")
		w.do("watch n --write", dir+"/file/leader").fails(cli.ExitFailed, "not a directory")
		equal(t, countFiles(t, dir), 4)
		w.expectNoStore()
	})
}
