package hosts

import (
	"io"
	"slices"
	"strings"
	"sync"
)

// workLog has the host of each line "works", in the order of arrival. So it needs no common clock.
type workLog struct {
	mu    sync.Mutex
	hosts []string
}

type hostWriter struct {
	log        *workLog
	host, rest string
}

func (l *workLog) writer(host string) io.Writer { return &hostWriter{log: l, host: host} }

func (w *hostWriter) Write(b []byte) (int, error) {
	w.log.mu.Lock()
	defer w.log.mu.Unlock()
	lines := strings.Split(w.rest+string(b), "\n")
	w.rest = lines[len(lines)-1]
	for _, line := range lines[:len(lines)-1] {
		if strings.TrimSpace(line) == "works" {
			w.log.hosts = append(w.log.hosts, w.host)
		}
	}
	return len(b), nil
}

func (l *workLog) lines() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.hosts)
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
