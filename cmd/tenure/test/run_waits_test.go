//go:build unix

package test

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

func TestAStoppedLeaderPassesOverAFailedHost(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	testenv.Slow(t)
	for _, kind := range []storeenv.Kind{storeenv.Etcd, storeenv.Postgres, storeenv.RedisFull} { // small stores are tested in virtual time
		t.Run(string(kind), func(t *testing.T) {
			testenv.Representative(t, kind == storeenv.Postgres)
			t.Parallel()
			testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
				w := newWorldOver(t, t.TempDir(), storeenv.Shared(t, kind).URL)
				line := args("n", "--ttl", keptTTL, "--heartbeat", "250ms", forever)
				a, b, c := w.lead("a", line...), w.member("b", line...), w.member("c", line...)
				b.vanish()
				time.Sleep(scale.Of(4 * time.Second)) // no event says that b is late
				a.signal(syscall.SIGTERM)
				a.wait()
				if strings.Contains(w.refuse("leader", "n", "--json").stdout.String(), `"member":"b"`) {
					return testenv.Latef("the seat has gone to the failed host")
				}
				c.token()
				return nil
			}))
		})
	}
}

func TestALeaderWorksAndStopsWhileNobodyReadsItsLog(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	r, full, err := os.Pipe()
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	testenv.CloseAtEnd(t, full)
	fd := int(full.Fd())
	testenv.Check(t, syscall.SetNonblock(fd, true))
	for err == nil {
		_, err = syscall.Write(fd, make([]byte, 512))
	}
	testenv.Check(t, syscall.SetNonblock(fd, false))

	w := newWorld(t)
	p := w.command(slices.Concat([]string{"run", "n"}, withPeers, []string{"--", "sh", "-c", pastPeerTimeout + "; echo outlasted"})...)
	p.cmd.Stderr = full
	p.begin().expect(0).says("outlasted\n")
}
