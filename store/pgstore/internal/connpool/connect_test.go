//go:build unix

package connpool

import (
	"testing"
	"time"
)

func TestAnswersCancelASlowLoginOnlyOnce(t *testing.T) {
	t.Parallel()
	var ls logins
	for _, want := range []bool{true, false} {
		cancelled := false
		ls.running = []*login{{began: time.Now().Add(-slowLogin), cancel: func() { cancelled = true }}}
		ls.backOff()
		if cancelled != want {
			t.Errorf("cancelled is %v, want %v", cancelled, want)
		}
	}
}
