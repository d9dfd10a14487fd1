package managerlead

import (
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestManagerThatOutlivesALossEndsItsProcess(t *testing.T) {
	const variable = "TENURE_TEST_STOP_TIME"
	if stop, err := time.ParseDuration(os.Getenv(variable)); err == nil {
		synctest.Test(t, func(*testing.T) {
			s := &seat{onlyLease: true, member: tenure.Options{Margin: time.Second, Logger: slog.Default()}}
			e := &elected{seat: s, halt: func() {}, stopped: make(chan struct{})}
			_ = e.lose(errors.New("lost")) // returns its argument
			time.Sleep(stop)               // virtual time
			close(e.stopped)
			time.Sleep(time.Minute) // virtual time
		})
		return
	}
	for stop, exits := range map[string]bool{"700ms": false, "1s": true} {
		out, err := testenv.Self(t, variable+"="+stop, "-test.run=^"+t.Name()+"$").CombinedOutput()
		if (err != nil) != exits || strings.Contains(string(out), "the process exits") != exits {
			t.Errorf("the manager stops after %s: got error %v, want an exit: %v; output:\n%s", stop, err, exits, out)
		}
	}
}
