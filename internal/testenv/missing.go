package testenv

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
)

// RequireEnv lists what must not be missing, such as "etcd,postgres" or "all".
const RequireEnv = "TENURE_REQUIRE_STORES"

// MissingError reports that a server, a program or a right that a test needs is not there.
type MissingError struct {
	Name   string // as in RequireEnv
	Remedy string // the same for all tests, so that they share one line
}

func (e *MissingError) Error() string { return e.Name + " is missing: " + e.Remedy }

// Missing ends a test that lacks something. A skipped test looks like one that has passed. So the
// test fails if RequireEnv has the name. Otherwise it is skipped with the mark "NOT TESTED", and
// the summary of a run lists it.
func Missing(tb testing.TB, name, remedy string) {
	tb.Helper()
	missing := &MissingError{name, remedy}
	if required(name) {
		tb.Fatalf("%v (%s requires it)", missing, RequireEnv)
	}
	tb.Skip("NOT TESTED: " + missing.Error())
}

// SkipPart reports a claim that a test could not test, as a skipped subtest. The test goes on with its other claims.
func SkipPart(t *testing.T, claim, why string) {
	t.Helper()
	t.Run(claim, func(t *testing.T) { t.Skipf("NOT TESTED: %s: %s", claim, why) })
}

// Check ends the test if err is not nil. It calls Missing for a MissingError, and fails for any
// other.
func Check(tb testing.TB, err error) {
	tb.Helper()
	if missing, ok := errors.AsType[*MissingError](err); ok {
		Missing(tb, missing.Name, missing.Remedy)
	}
	if err != nil {
		tb.Fatal(err)
	}
}

func required(name string) bool {
	return slices.ContainsFunc(strings.Split(os.Getenv(RequireEnv), ","), func(s string) bool {
		s = strings.TrimSpace(s)
		return s == "all" || strings.EqualFold(s, name)
	})
}
