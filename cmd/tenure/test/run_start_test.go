//go:build !race

package test

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
)

// TestStoresThatAreNotUsedCostNothing limits the memory that packages allocate before main runs.
// Every store is linked into the command, and a member uses only one of them. But each process pays
// in time and memory for the initialization of all. The test checks the memory as Go counts it,
// because that does not depend on the machine, except for the race detector's part. "make benchmarks ONLY=programs"
// measures both.
func TestStoresThatAreNotUsedCostNothing(t *testing.T) {
	t.Parallel()
	const most = 3 << 20 // an eighth more than all stores need
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$")
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	sum := 0
	lines := regexp.MustCompile(`(?m)^init \S+ .*, (\d+) bytes, \d+ allocs$`).FindAllSubmatch(out, -1)
	for _, line := range lines {
		n, err := strconv.Atoi(string(line[1]))
		if err != nil {
			t.Fatal(err)
		}
		sum += n
	}
	if len(lines) < 100 || sum > most {
		t.Errorf("%d packages allocate %d bytes before main runs, at most %d are allowed; what a store needs is made when it is opened", len(lines), sum, most)
	}
}
