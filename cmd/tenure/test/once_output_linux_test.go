package test

import (
	"os"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestKeepOutputHidesNoFailedWrite(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	job := func(argv ...string) *proc {
		return w.command(append([]string{"once", "n", "--now", "-q", "--keep-output", "--"}, argv...)...)
	}
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	testenv.Check(t, err)
	defer full.Close()

	dump := job("echo", "data")
	dump.cmd.Stdout = full
	dump.begin().expect(cli.ExitFailed).expectSays("no space left on device")

	chatty := job("sh", "-c", "echo progress >&2; echo data")
	chatty.cmd.Stderr = full
	chatty.begin().expect(0).says("data\n")

	logged := job("echo", "progress")
	logged.cmd.Stdout, logged.cmd.Stderr = full, full
	logged.begin().expect(0)

	reader, broken, err := os.Pipe()
	testenv.Check(t, err)
	defer broken.Close()
	testenv.Check(t, reader.Close())
	endless := job("yes")
	endless.cmd.Stdout = broken
	endless.begin().expect(128 + int(syscall.SIGPIPE))
}
