package test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// TestStoreAwayForTenSeconds checks a leader whose store is away. The leader continues its work if
// the TTL allows for the outage, and otherwise ends the work in time. In both cases the run
// continues, without a busy loop.
func TestStoreAwayForTenSeconds(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	testenv.Slow(t)
	const away = 10 * time.Second
	for _, kind := range []storeenv.Kind{storeenv.Etcd, storeenv.SQLite} {
		for _, c := range []struct {
			ttl   time.Duration
			lasts bool
		}{{30 * time.Second, true}, {lastingTTL, false}} {
			t.Run(fmt.Sprintf("%s with a TTL of %v", kind, c.ttl), func(t *testing.T) {
				testenv.Representative(t, c.lasts == (kind == storeenv.Etcd)) // each store, and each TTL
				t.Parallel()
				link := storeenv.Shared(t, kind).Link()
				w := newWorldOver(t, t.TempDir(), link.URL)
				p := w.lead("a", "n", "--ttl", c.ttl.String(), "--", "sh", "-c",
					`echo works; while :; do date +%s.%N >>beats; sleep 0.1; done`)
				p.stdout.await(p, "works")
				link.Cut()
				began := time.Now()
				if !c.lasts {
					p.stderr.await(p, "command killed; waiting to lead again")
					if took := time.Since(began); took > c.ttl+patience/4 {
						t.Errorf("its command was killed after %v", took)
					}
				}
				time.Sleep(time.Until(began.Add(away))) // the store must be away for this time
				beats := strings.Count(w.read("beats"), "\n")
				link.Heal()
				if c.lasts {
					testenv.Eventually(t, "more work", func() bool { return strings.Count(w.read("beats"), "\n") > beats })
					if lost := count(p, "lost:"); lost > 0 {
						t.Errorf("it has lost its term:\n%s", p.stderr.String())
					}
				} else {
					p.stdout.awaitTimes(p, "works", 2)
				}
				p.signal(syscall.SIGTERM)
				p.expect(128 + 15)
				w.expectEmpty()
				if lines := count(p, "\n"); lines > 30 {
					t.Errorf("%d lines in %v:\n%s", lines, away, p.stderr.String())
				}
				if cpu := p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime(); cpu > away/2 {
					t.Errorf("it has used %v of processor time in %v", cpu, away)
				}
			})
		}
	}
}
