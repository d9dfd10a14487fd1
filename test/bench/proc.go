package bench

import (
	"fmt"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/measured"
)

// resident returns the memory of a process.
func resident(t *testing.T, p *testenv.Process) string {
	return fmt.Sprintf("%.1f MB", measured.Kilobytes(t, fmt.Sprint(p.Cmd.Process.Pid, "/status"), "VmRSS")*1024/1e6)
}
