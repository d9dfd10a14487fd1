package hosts

import (
	"bufio"
	"fmt"
	"os"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// workLog has the lines "works HOST NAME TOKEN" of all hosts. They pass one pipe, so their order is that of the work.
type workLog struct {
	mu  sync.Mutex
	all []beat
}

// beat is a line of the log. The token is 0 if the work has none.
type beat struct {
	host, name string
	token      uint64
	at         time.Time // of its arrival
}

// listen makes the pipe, and reads it until the test ends.
func (l *workLog) listen(t *testing.T, path string) {
	testenv.Check(t, syscall.Mkfifo(path, 0))
	testenv.Check(t, os.Chmod(path, 0o666))
	pipe, err := os.OpenFile(path, os.O_RDWR, 0)
	testenv.Check(t, err)
	var reader sync.WaitGroup
	reader.Go(func() {
		for lines := bufio.NewScanner(pipe); lines.Scan(); {
			b := beat{at: time.Now()}
			if _, err := fmt.Sscanf(lines.Text(), "works %s %s %d", &b.host, &b.name, &b.token); err != nil {
				t.Errorf("the log of the work has %q: %v", lines.Text(), err)
			}
			l.mu.Lock()
			l.all = append(l.all, b)
			l.mu.Unlock()
		}
	})
	t.Cleanup(func() {
		_ = pipe.Close()
		reader.Wait()
	})
}

func (l *workLog) beats() []beat {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.all)
}

// lines returns the host of each line.
func (l *workLog) lines() (hosts []string) {
	for _, b := range l.beats() {
		hosts = append(hosts, b.host)
	}
	return hosts
}

// turns returns the hosts that have worked, from a line on. Hosts that work together take many turns.
func (l *workLog) turns(from int) []string { return slices.Compact(l.lines()[from:]) }

// awaitWork waits until a host has worked for about two more seconds.
func (g *guest) awaitWork(host string) {
	g.t.Helper()
	from := len(g.log.lines())
	g.eventually(host+" works", func() bool {
		return len(slices.DeleteFunc(g.log.lines()[from:], func(h string) bool { return h != host })) >= 8
	})
}
