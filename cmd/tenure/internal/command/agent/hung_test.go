//go:build unix

package agent

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/unstopped"
	"github.com/tenure-go/tenure/internal/testenv"
)

// The client's library keeps asking for time, but the user's function never returns.
func TestClientThatIgnoresAStopIsReported(t *testing.T) {
	inWorld(t, func(w *world) {
		expectReports := func(want int) {
			w.Helper()
			if all, err := unstopped.Read(w.Context(), w.st); err != nil || len(all) != want {
				w.Errorf("got %v, %v; want %d reports", all, err, want)
			}
		}
		p := w.agent().leader("p")
		testenv.Check(w.T, tenure.Drain(w.Context(), w.st, "p", tenure.Reason{}))
		p.expectStop("drained", false)
		p.work(10 * time.Minute)
		expectReports(0)
		p.work(6 * time.Minute)
		expectReports(1)
		p.done()
		time.Sleep(time.Second) // virtual
		expectReports(0)
	})
}
