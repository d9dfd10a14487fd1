package warn_test

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/election/warn"
)

func TestALoggerGetsTheSameStackOnceInTenMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		log := slog.New(slog.NewTextHandler(&out, nil))
		goroutine := 0
		check := func(what string, log *slog.Logger, line int, want bool) {
			t.Helper()
			out.Reset()
			goroutine++
			warn.Panic(log, errors.New("oh"), fmt.Appendf(nil, "goroutine %d [running]:\nmain.f(%#[1]x)\n\tmain.go:%d +0x1d\n", goroutine, line))
			if got := strings.Contains(out.String(), "main.go"); got != want {
				t.Errorf("%s: logged is %v, want %v", what, got, want)
			}
		}
		check("the first panic", log, 1, true)
		time.Sleep(9 * time.Minute) // virtual time
		check("a repeat", log, 1, false)
		check("another line", log, 2, true)
		check("another logger", slog.New(log.Handler()), 1, true)
		time.Sleep(time.Minute) // virtual time
		check("a later repeat", log, 1, true)
	})
}
