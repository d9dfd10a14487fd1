package bench

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// untilEOF is work that ends when its input does.
const untilEOF = "echo works; exec cat"

// farCommand is a process of the command, with a link of its own.
type farCommand struct {
	*testenv.Process
	link   *longLink
	began  time.Time
	input  io.Closer
	output testenv.Output
}

func (f *farStore) line(url string, args []string) []string {
	return slices.Concat([]string{f.tenure, args[0], "--store", url}, args[1:])
}

// near runs the command without a link, and returns its output.
func (f *farStore) near(args ...string) string {
	out, err := testenv.Command(f.line(f.store.URL, args)...).CombinedOutput()
	if err != nil {
		f.t.Fatalf("tenure %v: %v\n%s", args, err, out)
	}
	return string(out)
}

func (f *farStore) start(args ...string) *farCommand {
	link, url := f.link()
	cmd := testenv.Command(f.line(url, args)...)
	input, err := cmd.StdinPipe()
	testenv.Check(f.t, err)
	c := &farCommand{link: link, began: time.Now(), input: input}
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &c.output, &c.output, patience
	c.Process = testenv.Run(f.t, cmd)
	return c
}

func (f *farStore) awaitWork(c *farCommand) {
	c.link.starting.Store(int64(c.Cmd.Process.Pid))
	defer c.link.starting.Store(0)
	c.output.Await(f.t, c.Process, "works\n", 1)
}

// countExit ends the work of a command, if it has any, and counts from a time until its exit.
func (f *farStore) countExit(op operation, began time.Time, c *farCommand) {
	_ = c.input.Close() // fails if the command has ended
	receive(f.t, c.Ended(), "the command ends")
	f.ended(op, began, c.link)
	if err := c.Wait(); err != nil {
		f.t.Fatalf("%s: %v\n%s", op, err, &c.output)
	}
}

func (f *farStore) countWhole(op operation, args ...string) {
	c := f.start(args...)
	f.countExit(op, c.began, c)
}

func (f *farStore) countRun(work time.Duration) {
	line := []string{"run", "first", "--", "sh", "-c", untilEOF}
	leader := f.start(line...)
	f.awaitWork(leader)
	f.ended(runStart, leader.began, leader.link)

	next := f.start(line...)
	f.countWhole(showLeader, "leader", "first")
	f.countWhole(showStatus, "status")
	testenv.Eventually(f.t, "the second member waits", func() bool {
		drain(f.t.Context(), roundTrip)
		return strings.Contains(f.near("status", "first"), "waiting")
	})
	drain(f.t.Context(), time.Second+work) // until it watches

	stopped := time.Now()
	testenv.Check(f.t, leader.Signal(syscall.SIGTERM))
	f.awaitWork(next)
	f.ended(runHandOver, stopped, leader.link, next.link)
	receive(f.t, leader.Ended(), "the first member ends")
	drain(f.t.Context(), work)
	f.countExit(runExit, time.Now(), next)
}

// countOnce counts the first scheduled run of a job, which also records the schedule.
func (f *farStore) countOnce(work time.Duration) {
	name := newName()
	f.near("once", name, "--now", "--", "true")
	line := []string{"once", name, "--every", "1w", "--", "sh", "-c", untilEOF}
	c := f.start(line...)
	f.awaitWork(c)
	f.ended(onceStart, c.began, c.link)
	drain(f.t.Context(), work)
	f.countExit(onceExit, time.Now(), c)
	f.countWhole(onceDone, line...)
	f.countWhole(showJobs, "jobs")
}

// countCron leaves out the first run, which may fall due while the daemon starts.
func (f *farStore) countCron() {
	file := filepath.Join(f.t.TempDir(), "crontab")
	testenv.Check(f.t, os.WriteFile(file, []byte("@every 5s echo \"due=$TENURE_SCHEDULED\" 'works'\n"), 0o600))
	c := f.start("cron", file, "--name", newName(), "--raw-output")
	for run := 2; run < 2+tripSamples; run++ {
		c.output.Await(f.t, c.Process, " works\n", run)
		before := strings.Split(c.output.String(), " works\n")[run-1]
		due, err := time.Parse(time.RFC3339, before[strings.LastIndex(before, "=")+1:])
		testenv.Check(f.t, err)
		f.ended(cronStart, due, c.link)
	}
	testenv.Check(f.t, c.Signal(syscall.SIGTERM))
	receive(f.t, c.Ended(), "the daemon ends")
}
