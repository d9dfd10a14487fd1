//go:build unix

package run

import (
	"testing"

	"github.com/tenure-go/tenure/internal/host/networkfile"
	"github.com/tenure-go/tenure/store"
)

type warningStore struct {
	store.Store
	text string
}

func (s warningStore) Warning() string { return s.text }

func TestQuietHidesANetworkFileUntilAnotherHostUsesIt(t *testing.T) {
	for _, c := range []struct {
		quiet, usedElsewhere bool
		warnings             int
	}{{false, false, 1}, {false, true, 1}, {true, false, 0}, {true, true, 1}} {
		simulate(t, func(w *world) {
			line := "-- long"
			if c.quiet {
				line = "-q " + line
			}
			w.start("a", line, func(h *host) {
				h.open = func() (store.Store, error) {
					return warningStore{h.st, networkfile.Warning("/mnt/tenure.db", "NFS", c.usedElsewhere)}, nil
				}
			}).exits(0).saysTimes(c.warnings, "/mnt/tenure.db is on NFS")
		})
	}
}
