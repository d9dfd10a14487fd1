package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

// linuxRoles has the roles that need a kernel that reports the death of a process.
var linuxRoles = map[string]func(context.Context, *Store, <-chan string) error{
	"die":  childDie,
	"join": childJoin,
	"work": childWork,
}

// childDie holds a key with a lease that ends with the process. On "child" it starts a process that
// inherits the descriptor. On "close" it closes the store, and goes on running.
func childDie(ctx context.Context, s *Store, lines <-chan string) error {
	l, err := s.Grant(ctx, time.Hour)
	if err != nil {
		return err
	}
	if _, err := s.Commit(ctx, store.Tx{Then: []store.Op{store.Put("held", nil, l.ID)}}); err != nil {
		return err
	}
	fmt.Println("holds")
	for {
		select {
		case line := <-lines:
			switch line {
			case "close":
				fmt.Println("closed", s.Close())
				continue
			case "busy":
				for end := time.Now().Add(20 * time.Millisecond); time.Now().Before(end); { // uses a whole CPU
					runtime.GC()
				}
				fmt.Println("done")
				continue
			case "run":
				fmt.Println("done", exec.Command("true").Run())
				continue
			case "pass":
				f, err := s.HolderFile()
				if err != nil {
					return err
				}
				cmd := exec.Command("true")
				cmd.ExtraFiles = []*os.File{f}
				fmt.Println("done", errors.Join(cmd.Run(), f.Close()))
				continue
			}
			f, err := s.HolderFile()
			if err != nil {
				return err
			}
			cmd := exec.Command("sleep", "1000")
			cmd.ExtraFiles = []*os.File{f}
			if err := cmd.Start(); err != nil {
				return err
			}
			fmt.Println("started", cmd.Process.Pid, f.Close())
		case <-ctx.Done():
			return nil
		}
	}
}

// heldBy starts a process that holds a key, and returns a channel that is closed when the key is
// deleted.
func heldBy(t *testing.T) (f file, p *process, gone <-chan struct{}) {
	t.Helper()
	f = newFile(t)
	s := f.open(t, Options{})
	p = f.start(t, "die")
	p.expect("holds")
	ended := make(chan struct{})
	done := make(chan struct{})
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(func() { cancel(); <-done })
	began := make(chan struct{})
	go func() {
		defer close(done)
		for b, err := range store.Follow(ctx, s, "held", nil) {
			switch {
			case err != nil:
				return
			case b.Listed:
				close(began)
			case len(b.Events) > 0 && b.Events[0].Deleted:
				close(ended)
				return
			}
		}
	}()
	<-began
	return f, p, ended
}

// stays fails the test if the key is deleted although another process may still act for its holder.
func (f file) stays(t *testing.T, gone <-chan struct{}, while string) {
	t.Helper()
	for range 3 { // closing the file makes all other handles check
		other, err := os.Open(string(f) + holdersSuffix)
		if err != nil {
			t.Fatal(err)
		}
		_ = other.Close()
		select {
		case <-gone:
			t.Fatalf("the lease has ended while %s", while)
		case <-time.After(slowRound / 2): // after a slow round they check anyway
		}
	}
}

func ends(t *testing.T, gone <-chan struct{}, after string) {
	t.Helper()
	select {
	case <-gone:
	case <-time.After(time.Minute): // the TTL is an hour
		t.Fatalf("the lease has not ended after %s", after)
	}
}

func TestALeaseEndsWithItsProcess(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	f, p, gone := heldBy(t)
	f.stays(t, gone, "its holder works")
	if err := p.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	f.stays(t, gone, "its holder is stopped")
	p.kill()
	ends(t, gone, "the death of its holder")
}

// Whatever a holder does, its lease must not end while the holder could still act.
func TestNoLeaseEndsEarly(t *testing.T) {
	round.Also(t, "faults")
	t.Parallel()
	const holders = 8
	var all sync.WaitGroup
	for i := range holders {
		f, p, gone := heldBy(t)
		r := rand.New(rand.NewPCG(uint64(i), 1))
		all.Go(func() {
			for range round.Size(40, 1000) / holders {
				act := []string{"busy", "run", "pass", "stop"}[r.IntN(4)]
				if act == "stop" {
					_ = p.cmd.Process.Signal(syscall.SIGSTOP)
					time.Sleep(time.Duration(r.IntN(50)) * time.Millisecond) // how long it is stopped
					_ = p.cmd.Process.Signal(syscall.SIGCONT)
				} else {
					_, _ = fmt.Fprintln(p.in, act)
					if !p.out.Scan() || !strings.HasPrefix(p.out.Text(), "done") {
						t.Errorf("%s: the holder says %q", act, p.out.Text())
						return
					}
				}
				if other, err := os.Open(string(f) + holdersSuffix); err == nil {
					_ = other.Close() // this makes all other handles check
				}
				select {
				case <-gone:
					t.Errorf("the lease has ended after %q", act)
					return
				case <-time.After(10 * time.Millisecond):
				}
			}
		})
	}
	all.Wait()
}

func TestALeaseOutlivesItsHandle(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	f, p, gone := heldBy(t)
	p.tell("close")
	p.expect("closed <nil>")
	f.stays(t, gone, "its holder lives, and has only closed the store")
	p.kill()
	ends(t, gone, "the death of its holder")
}

func TestALeaseEndsAfterTheChildrenThatHaveTheDescriptor(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	f, p, gone := heldBy(t)
	p.tell("child")
	p.expect("started")
	pid := 0
	if _, err := fmt.Sscanf(p.out.Text(), "started %d", &pid); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGKILL) })
	p.kill()
	f.stays(t, gone, "child "+strconv.Itoa(pid)+" of its holder lives")
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	ends(t, gone, "the death of its holder and of the child")
}

// A new holders file cannot show whether the holder is alive or dead.
func TestALeaseWithoutItsHoldersFileIsLeftToItsTTL(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	f, _, gone := heldBy(t)
	if err := os.Remove(string(f) + holdersSuffix); err != nil {
		t.Fatal(err)
	}
	other := f.open(t, Options{EndWithProcess: true})
	if _, err := other.Grant(t.Context(), time.Hour); err != nil { // makes a new file
		t.Fatal(err)
	}
	f.stays(t, gone, "its holder lives")
}

func TestAHolderFileNeedsTheOption(t *testing.T) {
	t.Parallel()
	if f, err := newFile(t).open(t, Options{}).HolderFile(); err == nil {
		_ = f.Close()
		t.Error("a descriptor of leases that do not end with the process")
	}
}

// childWork prints a line when it leads. Its leases end with the process.
func childWork(ctx context.Context, s *Store, lines <-chan string) error {
	return tenure.Lead(ctx, s, <-lines, func(ctx context.Context, _ tenure.Term) error {
		fmt.Println("works")
		<-ctx.Done()
		return ctx.Err()
	})
}

// BenchmarkCrash measures the time from the SIGKILL of a leader to the first output of the next
// leader.
func BenchmarkCrash(b *testing.B) {
	f := made(b)
	works := make(chan *process, 3)
	join := func() {
		p := f.start(b, "work")
		p.tell("n")
		go func() {
			if p.out.Scan() {
				works <- p
			}
		}()
	}
	for range 3 {
		join()
	}
	leader := <-works
	var sample []time.Duration
	for b.Loop() {
		time.Sleep(200 * time.Millisecond) // until all have joined, and the term has lasted a while
		killed := time.Now()
		leader.kill()
		leader = <-works
		sample = append(sample, time.Since(killed))
		join()
	}
	slices.Sort(sample)
	b.ReportMetric(float64(sample[len(sample)/2].Microseconds())/1000, "p50-ms")
	b.ReportMetric(float64(sample[len(sample)*99/100].Microseconds())/1000, "p99-ms")
}
