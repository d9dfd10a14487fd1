package measure_test

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/measure"
)

func TestOnlyALongOutageGetsAHeartbeatOfItsOwn(t *testing.T) {
	t.Parallel()
	a, err := measure.Advise(0, 10*time.Millisecond, 110*time.Second)
	if o := a.WithHeartbeat; err != nil || o == nil || o.TTL != 119*time.Second || o.Heartbeat != 3*time.Second {
		t.Errorf("for 110 s: %+v, %v", o, err)
	}
	if a, err = measure.Advise(0, 10*time.Millisecond, time.Second); err != nil || a.WithHeartbeat != nil {
		t.Errorf("for 1 s: %+v, %v", a.WithHeartbeat, err)
	}
}
