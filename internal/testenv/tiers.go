package testenv

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"testing"
)

// Slow skips a test under "make test". "make test-all" runs it.
func Slow(tb testing.TB) {
	tb.Helper()
	if testing.Short() {
		tb.Skip(`"make test-all" runs this test`)
	}
}

// FullBreadth reports whether tests run on all their stores, setups and sizes, as in "make round ONLY=stores".
func FullBreadth() bool { return os.Getenv("TENURE_BREADTH") == "full" }

// Representative skips one of several similar cases, unless it is chosen to stand for the others in
// CI. "make round ONLY=stores" runs them all.
func Representative(tb testing.TB, chosen bool) {
	tb.Helper()
	if !chosen && !FullBreadth() {
		tb.Skip(`"make round ONLY=stores" runs this case`)
	}
}

// Main runs the tests of a package, closes its shared servers, and returns the exit code.
//
// By default Go runs one test for each core. Tests with servers mostly wait, so Main runs up to
// parallel of them at a time, unless -parallel is given.
func Main(m *testing.M, parallel int) int {
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if !given && !fuzzing() {
		_ = flag.Set("test.parallel", strconv.Itoa(parallel)) // a valid number
	}
	code := m.Run()
	if err := closeShared(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// fuzzing reports whether this process belongs to a fuzzer.
func fuzzing() bool { return flag.Lookup("test.fuzz").Value.String() != "" }
