//go:build unix

package test

import (
	"os"
	"strings"

	"github.com/tenure-go/tenure/internal/testenv"
)

// dataUnstopped is an election of a data set whose member fails to stop its work.
const dataUnstopped = "container/ü"

func (w *world) showsUnstopped() bool {
	w.t.Helper()
	return strings.Contains(w.do("status").expect(0).stdout.String(), "not stopped: "+dataUnstopped+" on docker/1 ")
}

// fillWithUnstopped starts that member. Its stop command fails until the test ends.
func (w *world) fillWithUnstopped() {
	w.t.Helper()
	w.lead("docker/1", dataUnstopped, "--ttl", "1h", "--stop-cmd", "test ! -e unstoppable", "--", "touch", "unstoppable")
	w.t.Cleanup(func() { testenv.Check(w.t, os.Remove(w.path("unstoppable"))) })
	testenv.Eventually(w.t, "the report of unstopped work", w.showsUnstopped)
}

// expectUnstopped checks whether the report is shown. It must end with the session of its member.
func (w *world) expectUnstopped(want bool) {
	w.t.Helper()
	if got := w.showsUnstopped(); got != want {
		w.t.Errorf("the status shows the unstopped work: %v, want %v", got, want)
	}
}
