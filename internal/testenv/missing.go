package testenv

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

const (
	// RequireEnv lists what must not be missing, such as "etcd,postgres" or "all".
	RequireEnv = "TENURE_REQUIRE_STORES"
	// LogEnv names a file that gets a line for each skipped test. "make test-all" prints each
	// distinct line at its end, because go test hides the output of a package that passes.
	LogEnv = "TENURE_SKIPPED"
)

// MissingError reports that a server, a program or a right that a test needs is not there.
type MissingError struct {
	Name   string // as in RequireEnv
	Remedy string // the same for all tests, so that they share one line
}

func (e *MissingError) Error() string { return e.Name + " is missing: " + e.Remedy }

// Missing ends a test that lacks something. A skipped test looks like one that has passed. So the
// test fails if RequireEnv has the name, and otherwise leaves a line in the file of LogEnv.
func Missing(tb testing.TB, name, remedy string) {
	tb.Helper()
	missing := &MissingError{name, remedy}
	if required(name) {
		tb.Fatalf("%v (%s requires it)", missing, RequireEnv)
	}
	if err := record(fmt.Sprintf("NOT TESTED: %v\n", missing)); err != nil {
		tb.Fatalf("%s: %v", LogEnv, err)
	}
	tb.Skip(missing)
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

func record(line string) error {
	path := os.Getenv(LogEnv)
	if path == "" {
		return nil
	}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(line) // one write: packages are tested in parallel
	return errors.Join(err, f.Close())
}
