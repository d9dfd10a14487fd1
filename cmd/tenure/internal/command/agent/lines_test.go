//go:build unix

package agent

import (
	"fmt"
	"os"
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/troubletest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func TestTheLinesOfTroublesStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := func(store.Store) (*tenure.Trace, func()) {
			c := &client{agent: &agent{}, troubles: new(troubleLimiter), maxQueue: maxUnread}
			return c.trace(), func() {
				for _, e := range c.queue {
					fmt.Fprintf(os.Stderr, "%s %s: %s\n", e.Ev, e.Code, e.Message)
				}
				c.queue = nil
			}
		}
		testenv.Check(t, troubletest.Check(t.TempDir(), "agent", start))
	})
}
