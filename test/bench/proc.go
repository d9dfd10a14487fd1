package bench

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

// origin returns the date and the hardware.
func origin(t *testing.T) string {
	return fmt.Sprintf("%s, %d cores of %s, %.0f GiB, Linux %s, %s", time.Now().Format(time.DateOnly), runtime.NumCPU(),
		fromProc(t, "cpuinfo", `(?:model name|CPU part)\s*: (.+)`), kilobytes(t, "meminfo", "MemTotal")/(1<<20),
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

func kilobytes(t *testing.T, file, field string) float64 {
	n, err := strconv.ParseFloat(fromProc(t, file, field+`:\s*(\d+) kB`), 64)
	testenv.Check(t, err)
	return n
}

// resident returns the memory of a process.
func resident(t *testing.T, p *testenv.Process) string {
	return fmt.Sprintf("%.1f MB", kilobytes(t, fmt.Sprint(p.Cmd.Process.Pid, "/status"), "VmRSS")*1024/1e6)
}
