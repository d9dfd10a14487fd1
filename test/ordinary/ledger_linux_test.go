package ordinary

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// ledgerEnv gives the jobs the address of their ledger.
const ledgerEnv = "LEDGER"

// A ledger sees all runs of a fleet, without asking its scheduler or its store. Each run keeps one connection to the ledger:
//
//	run:    JOB HOST [SCHEDULED TIME]
//	ledger: an empty line, when the work is over
//	run:    done
//
// So the test decides how long a run lasts, and the kernel reports the moment of a kill.
type ledger struct {
	address string
	work    func(context.Context, run) // returns when the work of the run is over, or the context ends

	mu  sync.Mutex
	all []run
}

// newLedger must be called before the hosts start, because its cleanup waits for the end of all runs.
func newLedger(t *testing.T, work func(context.Context, run)) *ledger {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	testenv.Check(t, err)
	l := &ledger{address: listener.Addr().String(), work: work}
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return // closed
			}
			serving.Go(func() {
				defer conn.Close()
				if err := l.follow(conn); err != nil {
					t.Error(err)
				}
			})
		}
	})
	log := filepath.Join(t.ArtifactDir(), "runs.log")
	t.Cleanup(func() {
		_ = listener.Close() // this ends the loop above
		serving.Wait()
		var text strings.Builder
		for _, r := range l.runs() {
			fmt.Fprintf(&text, "%s\n", r)
		}
		testenv.Check(t, os.WriteFile(log, []byte(text.String()), 0o644))
	})
	return l
}

const clock = "15:04:05.000"

func (r run) String() string {
	return fmt.Sprintf("%s for %s on %s: %s to %s, finished: %t",
		r.job, r.due.Format(time.TimeOnly), r.host, r.began.UTC().Format(clock), r.ended.UTC().Format(clock), r.finished)
}

func (l *ledger) follow(conn net.Conn) error {
	lines := bufio.NewScanner(conn)
	if !lines.Scan() {
		return nil // it was killed before it could begin
	}
	r, err := parseRun(lines.Text())
	if err != nil {
		return err
	}
	index := l.begin(r)

	ctx, cancel := context.WithCancel(context.Background())
	over := make(chan time.Time, 1)
	go func() {
		l.work(ctx, r)
		over <- time.Now()
		_, _ = io.WriteString(conn, "\n") // fails if the run was killed
	}()
	finished := lines.Scan()
	cancel()
	// This moment precedes the exit of a run that finishes. So a slow ledger sees no overlap with the next run.
	l.end(index, <-over, finished)
	return nil
}

func parseRun(line string) (r run, err error) {
	fields := strings.Fields(line)
	if len(fields) < 2 {
		return r, fmt.Errorf("a run has sent %q, want JOB HOST [SCHEDULED TIME]", line)
	}
	r.job, r.host = fields[0], fields[1]
	if len(fields) > 2 {
		r.due, err = time.Parse(time.RFC3339, fields[2])
	}
	return r, err
}

func (l *ledger) begin(r run) (index int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r.began = time.Now()
	l.all = append(l.all, r)
	return len(l.all) - 1
}

func (l *ledger) end(index int, at time.Time, finished bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all[index].ended, l.all[index].finished = at, finished
}

// runs returns all runs so far, in the order of their starts.
func (l *ledger) runs() []run {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.all)
}

// runJob is the command of each line of a crontab. The folder testdata has the same job for Python and Node.
func runJob(name string) error {
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	conn, err := net.Dial("tcp", os.Getenv(ledgerEnv))
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := fmt.Fprintln(conn, name, host, os.Getenv("TENURE_SCHEDULED")); err != nil {
		return err
	}
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		return err
	}
	if name == "minutely" { // only this job needs the disk
		if err := os.WriteFile(fmt.Sprint("result", time.Now().UnixNano()), []byte(name), 0o600); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintln(conn, "done")
	return err
}
