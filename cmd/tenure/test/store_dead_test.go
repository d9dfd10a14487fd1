//go:build unix

package test

import (
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// No member lives that could end the lease, and each later process lives for less than the TTL.
func TestTheLastMemberDiesWithItsHost(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	testenv.Slow(t)
	almostTTL := (lastingTTL - 500*time.Millisecond).String()
	for name, after := range map[string]func(w *world){
		"leader": func(w *world) { w.start("leader", "job").expect(cli.ExitNobody).says("") },
		"status": func(w *world) { w.start("status", "--json").expect(0).says("") },
		"run":    func(w *world) { w.start("run", "job", "--wait-timeout", almostTTL, "--", "true").expect(0) },
		"once": func(w *world) {
			w.start("once", "job", "--every", "8760h", "--wait-timeout", almostTTL, "--", "echo", "ran").expect(0).says("ran\n")
		},
	} {
		for _, kind := range []storeenv.Kind{storeenv.Postgres, storeenv.Redis} { // the others share their code with Redis
			t.Run(name+"/"+string(kind), func(t *testing.T) {
				testenv.Representative(t, kind == storeenv.Redis || name == "run")
				t.Parallel()
				w := newWorldOver(t, t.TempDir(), storeenv.Shared(t, kind).URL)
				gone := w.lead("gone", args("job", "--ttl", lastingTTL.String(), forever)...)
				gone.stdout.await(gone, "works")
				gone.vanish()
				time.Sleep(lastingTTL) // the last heartbeat becomes overdue
				after(w)
			})
		}
	}
}

// A lease marks the wait after a loss. The member that has granted this lease dies, so a new member must end it.
func TestANewMemberEndsTheWaitAfterALoss(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	s := storeenv.Own(t, storeenv.Redis)
	w := newWorldOver(t, t.TempDir(), s.URL)
	a := w.lead("a", "job", "--ttl", lastingTTL.String(), "--", "sleep", "60")
	s.Empty()
	a.stderr.await(a, "has lost data")
	a.signal(syscall.SIGKILL)
	a.wait()
	w.start("run", "job", "--ttl", lastingTTL.String(), "--", "true").expect(0)
}
