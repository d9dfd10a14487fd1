package test

import (
	"slices"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// fillWithHosts drains a host. Its members go on until the test ends.
func (w *world) fillWithHosts() {
	w.t.Helper()
	w.runOn(dataHost, "elected", dataHosted, "--id", drainedByOrder)
	w.startOn("operations", "drain", "--host", dataHost, "--yes", "--reason", "½ of its memory", "--wait", "1h").expect(0)
	w.runOn(dataHost, "waits to lead", dataHosted, "--id", drainedAtStart)
	w.awaitState(drainedByOrder, "draining")
	w.awaitState(drainedAtStart, "draining")
}

// A new member needs the name of the host. TestDataOfEveryReleaseOpens has the parts that need no root.
func TestTheDrainOfAHostOutlastsAnUpgrade(t *testing.T) {
	t.Parallel()
	requireNamespaces(t)
	for _, r := range slices.DeleteFunc(releases(t), func(r release) bool { return r.commit != pastAndHosts && !r.last }) {
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			w := r.load(t, storeenv.SQLite)
			p := w.runOn(dataHost, "waits to lead", "n", "--id", "upgraded")
			w.awaitState("upgraded", "draining")
			w.do("undrain", "--host", dataHost).expect(0).prints("is no longer drained")
			p.stdout.await(p, "works")
		})
	}
}
