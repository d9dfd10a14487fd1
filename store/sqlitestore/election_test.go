package sqlitestore

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

func TestOperatingOnElections(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	f := newFile(t)
	err := operatetest.Run(t.Context(), func() store.Store {
		s, err := Open(context.WithoutCancel(t.Context()), string(f), Options{})
		if err != nil {
			t.Error(err)
			panic(err) // an arena needs a store
		}
		return s
	}, 2*time.Second)
	if err != nil {
		t.Error(err)
	}
}

const hungTTL = 2 * time.Second

// childLead leads an election with a function that never returns. It prints the times at which it
// held its term, by the host's clock. With the ID "deaf" its watches report nothing.
func childLead(ctx context.Context, s *Store, lines <-chan string) error {
	id := <-lines
	st := faultstore.New(s)
	if id == "deaf" {
		st.Inject(faultstore.Fault{Kind: faultstore.Stall})
	}
	m, err := tenure.Join(ctx, st, tenure.Options{ID: id, TTL: hungTTL})
	if err != nil {
		return err
	}
	fmt.Println("joined")
	return m.Lead(ctx, "x", func(_ context.Context, term tenure.Term) error {
		fmt.Println("elected", term.Token())
		for term.Held() {
			fmt.Println("held", int64(s.clock.now()))
			time.Sleep(time.Millisecond) // between two checks
		}
		fmt.Println("lost", term.Cause())
		select {} // even after its term has ended
	}, tenure.LeadOptions{})
}

// childJob leads the election whose name it reads, and reports when its work begins, like a job of
// "tenure run".
func childJob(ctx context.Context, s *Store, lines <-chan string) error {
	election := <-lines
	m, err := tenure.Join(ctx, s, tenure.Options{ID: election})
	if err != nil {
		return err
	}
	return m.Lead(ctx, election, func(ctx context.Context, _ tenure.Term) error {
		fmt.Println("begun")
		<-ctx.Done()
		return ctx.Err()
	}, tenure.LeadOptions{})
}

// childDepose deposes the leader of an election. Between its read and its write it prints a line, and
// waits for one.
func childDepose(ctx context.Context, s *Store, lines <-chan string) error {
	st := faultstore.New(s)
	write := st.Inject(faultstore.Fault{
		Kind: faultstore.Partition, Ops: faultstore.OpCommit,
		OnHit: func(faultstore.Call) { fmt.Println("has read") },
	})
	var waiting sync.WaitGroup
	waiting.Go(func() { <-lines; write() })
	defer waiting.Wait()
	err := tenure.NewView(st, "x").Depose(ctx, 0, tenure.Reason{By: "a test"})
	fmt.Println("deposed", int64(s.clock.now()), err)
	return err
}

// expect waits for a line that begins with a word, and returns the rest of that line.
func (p *process) expect(word string) string {
	p.t.Helper()
	for p.out.Scan() {
		if rest, ok := strings.CutPrefix(p.out.Text(), word); ok {
			return strings.TrimSpace(rest)
		}
	}
	p.t.Fatalf("a process ended before it was %q", word)
	return ""
}

// late is how late a process may be on a busy host.
const late = 3 * time.Second

// moment returns the time in the last line of the process.
func (p *process) moment() time.Duration {
	p.t.Helper()
	fields := strings.Fields(p.out.Text())
	n, err := strconv.ParseInt(fields[1], 10, 64)
	if err != nil {
		p.t.Fatal(err)
	}
	return time.Duration(n)
}

// holds reads all lines of a leader, and sends the time at which it last held its term.
func (p *process) holds() <-chan time.Duration {
	last := make(chan time.Duration, 1)
	go func() {
		held := time.Duration(0)
		for p.out.Scan() && strings.HasPrefix(p.out.Text(), "held") {
			if n, err := strconv.ParseInt(strings.Fields(p.out.Text())[1], 10, 64); err == nil {
				held = time.Duration(n)
			}
		}
		last <- held
	}()
	return last
}
