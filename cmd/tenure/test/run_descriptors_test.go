//go:build unix

package test

import (
	"os"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// A line such as "gpg --passphrase-fd 3 3<secret" needs a number that the guard uses itself.
func TestCommandGetsTheOpenFiles(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	open := func(text string) *os.File {
		testenv.Check(t, os.WriteFile(w.path(text), []byte(text), 0o600))
		f, err := os.Open(w.path(text))
		testenv.Check(t, err)
		t.Cleanup(func() { _ = f.Close() })
		return f
	}
	const read = `for fd in 3 4 5; do cat /dev/fd/$fd || printf -; done`
	run := w.command("run", "n", "--", "sh", "-c", read)
	run.cmd.ExtraFiles = []*os.File{open("a"), open("b"), open("c")}
	run.begin().expect(0).says("abc")
	once := w.command("once", "job", "--now", "--", "sh", "-c", read)
	once.cmd.ExtraFiles = []*os.File{nil, open("d"), nil}
	once.begin().expect(0).says("-d-")
}
