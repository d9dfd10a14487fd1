package memberlog

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
)

func TestTheLogSaysThatTheLastHeartbeatWasSlow(t *testing.T) {
	got := stderrOf(t, func() {
		synctest.Test(t, func(*testing.T) {
			trace := Log{Election: "n"}.Trace()
			trace.Round(tenure.RoundInfo{Took: 7 * time.Second, Until: time.Now().Add(2 * time.Second)})
			time.Sleep(2 * time.Second) // virtual time
			trace.SessionLost(tenure.SessionInfo{}, tenure.ErrSessionExpired)
		})
	})
	if want := "no heartbeat for 2s, and the last one took 7s"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
