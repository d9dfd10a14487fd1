// Package seeds gives every simulation the same two flags:
//
//	-seed N        replays the schedule of seed N
//	-schedules M   runs M schedules, from seed 1 or from -seed
//
// TENURE_SEED replaces seed 1 as the first seed. "make simulate" sets it at random.
package seeds

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
)

var (
	seedFlag      = flag.Uint64("seed", 0, "replay the schedule of this seed; with -schedules, begin at it")
	schedulesFlag = flag.Uint("schedules", 0, "run so many random schedules")
)

// Replaying reports whether the flags ask for one certain schedule. A simulation may then print all its steps.
func Replaying() bool { return *seedFlag != 0 && *schedulesFlag == 0 }

// First returns the seed of the first schedule.
func First() uint64 {
	text := cmp.Or(os.Getenv("TENURE_SEED"), "1")
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil || seed == 0 {
		panic(fmt.Sprintf("TENURE_SEED is %q; give a whole number above 0", text))
	}
	return cmp.Or(*seedFlag, seed)
}

// Count returns the number of schedules to run. Without flags it is byDefault.
func Count(byDefault int) int {
	if Replaying() {
		return 1
	}
	return cmp.Or(int(*schedulesFlag), byDefault)
}

// Each runs a subtest for each of n seeds, where n comes from Count. A subtest that fails prints the command that replays it, and
// no further subtest starts.
func Each(t *testing.T, n int, schedule func(t *testing.T, seed uint64)) {
	t.Helper()
	for i := range uint64(n) {
		seed := First() + i
		passed := t.Run(fmt.Sprint(seed), func(sub *testing.T) {
			sub.Cleanup(func() {
				if sub.Failed() {
					sub.Log("replay:", Command(t, seed))
				}
			})
			schedule(sub, seed)
		})
		if !passed {
			return
		}
	}
}

// Command returns the command line that runs the test with one seed, in any folder of the repository.
func Command(tb testing.TB, seed uint64) string {
	pkg := "."
	if info, ok := debug.ReadBuildInfo(); ok {
		pkg = strings.TrimSuffix(info.Path, ".test")
	}
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(tb.Name()), "/", "$/^") + "$"
	return fmt.Sprintf("go test %s -v -run '%s' -seed %d", pkg, pattern, seed)
}
