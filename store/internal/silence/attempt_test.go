package silence

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLoginsThatTimeOutDoNotMakeTheServerLookSlow(t *testing.T) {
	t.Parallel()
	for answered, want := range map[bool]int{true: 0, false: 1} {
		synctest.Test(t, func(t *testing.T) {
			retired := 0
			d := New(func() { retired++ })
			for range 3 {
				end := d.BeginAttempt(t.Context())
				time.Sleep(10 * time.Second) // virtual
				end(answered)
			}
			d.Begin(t.Context()) // it hangs
			retired = 0
			time.Sleep(longest) // virtual
			if d.Begin(t.Context()); retired != want {
				t.Errorf("answered %v: the next call has retired the connections %d times, want %d", answered, retired, want)
			}
		})
	}
}
