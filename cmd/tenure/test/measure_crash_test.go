//go:build linux

package test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

// TestMeasureCrash measures the time from SIGKILL of the leading process to the first output of the
// next one's command. For comparison it measures flock(1), where the next process continues as soon
// as the kernel releases the lock.
func TestMeasureCrash(t *testing.T) {
	if !*measureFlag {
		t.Skip("takes minutes; use -measure")
	}
	const rounds = 200
	work := []string{"sh", "-c", "echo works; exec sleep 1000"}
	tenure := func(w *world) func() *exec.Cmd {
		n := 0
		return func() *exec.Cmd {
			n++
			cmd := exec.Command(self(t), append([]string{"run", "n", "--id", fmt.Sprint("m", n), "--"}, work...)...)
			cmd.Env, cmd.Dir = w.env, w.dir
			return cmd
		}
	}
	overFile, locked := newWorld(t), newWorld(t)
	flock := func() *exec.Cmd {
		return exec.Command("flock", append([]string{"-o", locked.path("lock")}, work...)...)
	}
	for _, tt := range []struct {
		name  string
		start func() func() *exec.Cmd
	}{
		{"flock -o", func() func() *exec.Cmd { return flock }},
		{"tenure run, SQLite", func() func() *exec.Cmd { return tenure(overFile) }},
		{"tenure run, etcd", func() func() *exec.Cmd { // last, because the servers need CPU time
			_, hosts := startEtcd(t, etcdtest.Options{Members: 3})
			return tenure(newWorldOver(t, t.TempDir(), "etcd://"+hosts))
		}},
	} {
		sample := successions(t, syscall.SIGKILL, rounds, tt.start())
		t.Logf("%-20s p50 %8v  p99 %8v  max %8v  of %d", tt.name, quantile(sample, 0.5).Round(100*time.Microsecond),
			quantile(sample, 0.99).Round(100*time.Microsecond), quantile(sample, 1).Round(100*time.Microsecond), len(sample))
	}
}

// successions starts three members that compete. In each round it sends a signal to the working member,
// and measures the time until the next one works.
func successions(t *testing.T, sig syscall.Signal, rounds int, start func() *exec.Cmd) (sample []time.Duration) {
	t.Helper()
	type begun struct {
		cmd *exec.Cmd
		at  time.Time
	}
	begins := make(chan begun, 4)
	live := map[*exec.Cmd]func(){} // ends a process, and all that it has started
	join := func() {
		cmd := start()
		r, stdout, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		cmd.Stdout = stdout
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		_ = stdout.Close() // the process has its own copy
		read := make(chan struct{})
		go func() {
			defer close(read)
			buf := make([]byte, 64)
			if n, _ := r.Read(buf); strings.HasPrefix(string(buf[:n]), "works") { // 0: no output
				begins <- begun{cmd, time.Now()}
			}
		}()
		live[cmd] = func() {
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
			_ = cmd.Wait()
			<-read
			_ = r.Close()
		}
	}
	for range 3 {
		join()
	}
	leader := <-begins
	for range rounds {
		time.Sleep(200 * time.Millisecond) // for the members to join, and the term to last
		killed := time.Now()
		if err := leader.cmd.Process.Signal(sig); err != nil {
			t.Fatal(err)
		}
		next := <-begins
		sample = append(sample, next.at.Sub(killed))
		live[leader.cmd]()
		delete(live, leader.cmd)
		join()
		leader = next
	}
	for _, end := range live {
		end()
	}
	return sample
}
