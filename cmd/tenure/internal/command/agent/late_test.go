//go:build unix

package agent

import (
	"fmt"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestElectedHasTheLimitsForLateWork(t *testing.T) {
	const lead = `{"op":"lead","v":1,"election":"e"`
	for name, c := range map[string]struct {
		line       string
		stop, hung int64
	}{
		"election":  {lead, 3250, 900_000},
		"short TTL": {lead + `,"ttl_ms":2000`, 100, 900_000},
		"shard":     {lead + `,"shards":1`, 3250, 0},
		"job":       {`{"op":"once","v":1,"job":"e","every_ms":60000`, 3250, 0},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				p := w.agent().connect()
				p.say("%s}", c.line)
				if name != "job" {
					p.expect("joined")
				}
				if e := p.expect("elected"); e.Stop != c.stop || e.Hung != c.hung {
					w.Errorf("stop_ms is %d, and hung_ms %d; want %d and %d", e.Stop, e.Hung, c.stop, c.hung)
				}
			})
		})
	}
}

// The client learns only from the "stop" that its blocked job must end, so it needs the whole margin from then on.
func TestABlockedJobKeepsItsRunForTheMarginAfterItsLimit(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.agent().request(patient + `,"max_runtime_ms":60000`)
		p.begin()
		p.expectStop("timeout", false)
		lost := p.expectStop("silent", true).at
		if waited := p.expect("finished").at.Sub(lost); waited < margin {
			w.Errorf("the run was given up %v after the stop; want at least %v", waited, margin)
		}
	})
}

func TestTheAgentKillsOnlyItsParent(t *testing.T) {
	stranger := exec.CommandContext(t.Context(), "sleep", "600")
	testenv.Check(t, stranger.Start())
	runWorld(t, func(w *world) {
		a := w.unopened(defaultMaxClients)
		a.isChild = true
		close(a.opened)
		a.request(patient + fmt.Sprintf(`,"pid":%d`, stranger.Process.Pid)).begin()
		loseSession(a)
		time.Sleep(10 * ttl) // virtual
	})
	_ = stranger.Process.Signal(syscall.SIGTERM) // the status shows any failure
	if err := stranger.Wait(); err == nil || err.Error() != "signal: terminated" {
		t.Errorf("the process has ended with %v", err)
	}
}
