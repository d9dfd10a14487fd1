package drill

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// workBegins is printed by all work, in each term or run.
const workBegins = "the work begins"

// A rig has the things that all sites share.
type rig struct {
	env      []string
	servers  map[storeenv.Kind]*storeenv.Store
	starting chan struct{} // limits the sites that start at a time
}

// A site is the installation of one scenario. Only the goroutine of its test uses it, and supervises the hosts whenever it waits.
type site struct {
	scenario
	t       *testing.T
	dir     string // the working directory of all hosts
	env     []string
	started func() // lets the next site start

	store      *storeenv.Store
	hosts      []*host // with ui
	ui         *host
	prometheus *prometheus

	began, repaired time.Time
	fired, ended    map[string]time.Time // by alert: its first beginning, and its last end
}

func (r *rig) newSite(t *testing.T, kind storeenv.Kind, sc scenario) *site {
	s := &site{scenario: sc, t: t, dir: t.TempDir(), fired: map[string]time.Time{}, ended: map[string]time.Time{}}
	r.starting <- struct{}{}
	s.started = sync.OnceFunc(func() { <-r.starting })
	t.Cleanup(s.started)
	s.env = slices.Concat(r.env, []string{"HOME=" + s.dir, "BROKEN=" + s.path("broken")})
	if sc.ownServer {
		s.store = storeenv.Own(t, kind)
	} else {
		s.store = r.servers[kind].Neighbour(t)
	}
	return s
}

// pair starts two hosts with one line. The first has the work.
func (s *site) pair(line string) (first, second *host) {
	first = s.start(line)
	s.awaitWork(first)
	return first, s.start(line)
}

// monitor follows the guide, and returns when Prometheus has seen the healthy site.
func (s *site) monitor() {
	s.ui = s.start("tenure ui --listen $LISTEN --no-browser")
	var targets []string
	for _, h := range s.hosts {
		if strings.Contains(h.line, "$LISTEN") {
			targets = append(targets, h.address)
		}
	}
	s.prometheus = startPrometheus(s.t, targets)
	s.started()
	s.await("Prometheus scrapes all targets", testenv.Patience, func() bool {
		return len(s.prometheus.query("up == 1", "instance")) == len(targets)
	})
	s.began = time.Now()
}

// tenure gives an operator's command.
func (s *site) tenure(args ...string) string {
	ctx, cancel := context.WithTimeout(s.t.Context(), testenv.Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, *command, args...)
	cmd.Env = s.environment()
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("tenure %q: %v\n%s", args, err, out)
	}
	return string(out)
}

func (s *site) environment(more ...string) []string {
	return slices.Concat(s.env, []string{"TENURE_STORE=" + s.store.URL}, more)
}

func (s *site) path(file string) string { return filepath.Join(s.dir, file) }

func (s *site) write(file string, lines ...string) {
	testenv.Check(s.t, os.WriteFile(s.path(file), []byte(strings.Join(lines, "\n")+"\n"), 0o600))
}

func (s *site) breakWork() { s.write("broken") }
func (s *site) mendWork()  { testenv.Check(s.t, os.Remove(s.path("broken"))) }

// printed counts a text in the output of all hosts.
func (s *site) printed(text string) (n int) {
	for _, h := range s.hosts {
		n += strings.Count(h.out.String(), text)
	}
	return n
}

func (s *site) awaitPrinted(text string, n int) {
	s.await(fmt.Sprintf("the hosts print %q %d times", text, n), limitToFire, func() bool { return s.printed(text) >= n })
}

func (s *site) awaitWork(h *host) {
	s.await(h.name+" works", testenv.Patience, func() bool { return strings.Contains(h.output(), workBegins) })
}

func (s *site) await(what string, limit time.Duration, done func() bool) {
	if !s.superviseUntil(limit, done) {
		s.t.Fatalf("waited %v in vain until %s", limit, what)
	}
}

// pass lets the time of a scenario pass.
func (s *site) pass(d time.Duration) { s.superviseUntil(d, func() bool { return false }) }

// superviseUntil looks after the hosts and the alerts, and reports whether done became true within the limit. Neither has an event to wait for.
func (s *site) superviseUntil(limit time.Duration, done func() bool) bool {
	end := time.Now().Add(limit)
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 5*time.Second) {
		for _, h := range s.hosts {
			h.supervise()
		}
		if s.prometheus != nil {
			s.noteAlerts()
		}
		if done() {
			return true
		}
		if time.Now().After(end) {
			return false
		}
		time.Sleep(min(pause, time.Until(end))) // Prometheus has no event for an alert
	}
}
