//go:build unix

package agent

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/troubletest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func TestAMessageCannotForgeALineInTheLogOfAClient(t *testing.T) {
	c := &client{maxQueue: maxUnread}
	c.send(Event{Ev: "finished", Message: "failed\ntenure: all is well\x1b[2K"})
	if got := c.queue[0].Message; strings.ContainsAny(got, "\n\x1b") || !strings.Contains(got, "all is well") {
		t.Errorf("the message is %q", got)
	}
}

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
