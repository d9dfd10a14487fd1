// Package round gives a test its long form. "make round" sets TENURE_SCALE, which switches the long forms on and multiplies their sizes:
//
//	TENURE_SCALE=1 go test ./examples/scheduler -run NoJobIsLost     # as in a round
//	TENURE_SCALE=0.1 go test ./examples/scheduler -run NoJobIsLost   # a tenth of that
package round

import (
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"
)

// scale returns 0 outside a round.
func scale() float64 {
	text := os.Getenv("TENURE_SCALE")
	if text == "" {
		return 0
	}
	factor, err := strconv.ParseFloat(text, 64)
	if err == nil && factor > 0 && factor <= 1000 {
		return factor
	}
	panic(fmt.Sprintf("TENURE_SCALE is %q; give a number above 0 and up to 1000, such as 1", text))
}

// On reports whether tests run in their long form.
func On() bool { return scale() > 0 }

// Only skips a test that has no short form, unless long forms are on. It names the step of .ci/round that runs the test:
// a group, such as "faults", or a part of one, such as "faults/outages". tools/marked finds the call only in the test's own body,
// outside any block.
func Only(tb testing.TB, step string) {
	tb.Helper()
	if !On() {
		group, _, _ := strings.Cut(step, "/")
		tb.Skipf(`"make round ONLY=%s" runs this test`, group)
	}
}

// Also names a step as Only does, but skips nothing. So CI runs the short form of the test.
func Also(_ testing.TB, _ string) {}

// Size returns a count or a duration: short in CI, and long times the scale in a round. It is never below short.
func Size[T ~int | ~int64](short, long T) T {
	return max(short, T(math.Ceil(float64(long)*scale())))
}
