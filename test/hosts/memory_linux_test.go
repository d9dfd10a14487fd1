package hosts

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// This test needs a kernel of its own. systemd learns of a kill for memory only from the controller of cgroups v2, and many machines
// cannot pass that controller on to a host in namespaces.
func TestAJobWithoutMemoryEndsNoOther(t *testing.T) {
	if *files == "" {
		t.Skip(`"make hosts" runs this test`)
	}
	t.Parallel()
	vm, err := filepath.Abs("vm")
	testenv.Check(t, err)
	var console testenv.Output
	cmd := testenv.Command("timeout", "30m", vm, "run", filepath.Join(*images, "vm"), *files, "greedy")
	cmd.Dir, cmd.Stdout, cmd.Stderr = t.TempDir(), &console, &console
	if err := testenv.Run(t, cmd).Wait(); err != nil || !strings.Contains(console.String(), "\nthe other jobs have gone on") {
		t.Fatalf("%v\n%s", err, &console)
	}
}
