// Package leftout lists the cases of storetest that some stores cannot exercise. A test of any
// other store fails for each error of a case.
package leftout

import (
	"errors"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/store/storetest"
)

// Cases are the names of the cases that a test may leave out.
type Cases []string

var (
	// OverRegisters is for the stores of package regstore, whose watches may combine changes.
	OverRegisters = Cases{"watch/every-change"}
	// WithoutCompaction is for a harness that has no Compact.
	WithoutCompaction = Cases{"watch/compacted", "watch/after-compaction"}
)

// T is the part of *testing.T that Check needs.
type T interface {
	Error(args ...any)
	Helper()
	Skip(args ...any)
}

// Check skips the test if the case is listed and was not exercised. It fails the test for any other
// error. That includes a slow host, which storetest reports only after its last attempt.
func (c Cases) Check(t T, name string, err error) {
	t.Helper()
	switch {
	case errors.Is(err, storetest.ErrNotExercised) && slices.Contains(c, name):
		reason, _, _ := strings.Cut(err.Error(), "\n") // the summary of a run shows only the last line
		t.Skip(reason)
	case err != nil:
		t.Error(err)
	}
}
