//go:build unix

package test

import (
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestARestartedCommandCountsAsAFailure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.start(args("run", "n", "--id", "a", listening, "--restart", "always", "--", "false")...)
	testenv.Eventually(t, "a failure in the metrics", func() bool {
		_, page := a.site().ask("GET", "/metrics")
		_, count, found := strings.Cut(page, `tenure_term_failures_total{election="n",member="a"} `)
		return found && !strings.HasPrefix(count, "0")
	})
}
