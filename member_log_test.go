package tenure_test

import (
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/troubletest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func TestTheLinesOfTroublesStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := func(st store.Store) (*tenure.Trace, func()) {
			inUTC := func(_ []string, a slog.Attr) slog.Attr {
				if a.Key == slog.TimeKey {
					return slog.String(a.Key, a.Value.Time().UTC().Format(time.TimeOnly))
				}
				return a
			}
			log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{ReplaceAttr: inUTC}))
			events, flush, err := tenure.EventsOfIdleMember(st, tenure.Options{ID: "a", TTL: 10 * time.Second, Logger: log, RefusalLimit: 30 * time.Second})
			testenv.Check(t, err)
			return events, flush
		}
		testenv.Check(t, troubletest.Check(t.TempDir(), "library", start))
	})
}
