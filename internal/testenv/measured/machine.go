package measured

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Origin returns the date and the hardware.
func Origin(t *testing.T) string {
	return fmt.Sprintf("%s, %d cores of %s, %.0f GiB, Linux %s, %s", time.Now().Format(time.DateOnly), runtime.NumCPU(),
		fromProc(t, "cpuinfo", `(?:model name|CPU part)\s*: (.+)`), Kilobytes(t, "meminfo", "MemTotal")/(1<<20),
		fromProc(t, "sys/kernel/osrelease", `^(\d+\.\d+)`), runtime.Version())
}

// fromProc returns what the group of a pattern matches in a file below /proc.
func fromProc(t *testing.T, file, pattern string) string {
	text, err := os.ReadFile("/proc/" + file)
	testenv.Check(t, err)
	found := regexp.MustCompile(pattern).FindSubmatch(text)
	if found == nil {
		t.Fatalf("/proc/%s has no %s", file, pattern)
	}
	return string(found[1])
}

// Kilobytes returns a size from a file below /proc, such as the field VmRSS of self/status.
func Kilobytes(t *testing.T, file, field string) float64 {
	n, err := strconv.ParseFloat(fromProc(t, file, field+`:\s*(\d+) kB`), 64)
	testenv.Check(t, err)
	return n
}
