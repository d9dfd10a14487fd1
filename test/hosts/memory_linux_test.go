package hosts

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// This test needs a kernel of its own. systemd learns of a kill for memory only from the controller of cgroups v2, and many machines
// cannot pass that controller on to a host in namespaces.
//
// It runs alone. Before the kill, the lack of memory stalls the whole unit for about 6 s. Beside the other hosts the emulator is ten
// times as slow, and a stall beyond the TTL ends every job.
func TestAJobWithoutMemoryEndsNoOther(t *testing.T) {
	if *files == "" {
		t.Skip(`"make hosts" runs this test`)
	}
	vm, err := filepath.Abs("vm")
	testenv.Check(t, err)
	var console testenv.Output
	cmd := testenv.Command("timeout", "30m", vm, "run", filepath.Join(*images, "vm"), *files, "greedy")
	cmd.Dir, cmd.Stdout, cmd.Stderr = t.TempDir(), &console, &console
	if err := testenv.Run(t, cmd).Wait(); err != nil || !strings.Contains(console.String(), "\nthe other jobs have gone on") {
		t.Fatalf("%v\n%s", err, &console)
	}
}
