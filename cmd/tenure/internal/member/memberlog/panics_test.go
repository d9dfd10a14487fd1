package memberlog

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/election/warn"
)

func TestTheLoggerOfAMemberLogsOnlyPanics(t *testing.T) {
	got := stderrOf(t, func() {
		log := slog.New(Panics.Handler()) // a logger that has not had this stack yet
		log.Error("another event")
		warn.Panic(log, errors.New("nil map"), []byte("main.f()\n\tmain.go:7\n"))
	})
	if strings.Count(got, "\n") != 1 || !strings.Contains(got, "nil map") || !strings.Contains(got, "main.go:7") {
		t.Errorf("got %q, want one line with the error and the stack", got)
	}
}
