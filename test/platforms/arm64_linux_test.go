package platforms

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// The command starts itself again as the guard, so it is not enough to start it with qemu: the kernel must do that for each arm64 program.
// Since Linux 6.7 a user namespace can have its own binfmt_misc rules, which leaves those of the host unchanged.
func TestTheFirstCommandOfTheREADMEOnArm64(t *testing.T) {
	round.Only(t, "versions/platforms")
	needRoot(t)
	testenv.Program(t, "qemu-aarch64-static", "qemu-user-static")
	first := testenv.Recipes(t, "README.md", "```sh\n(.*)\n")[0]
	if !strings.HasPrefix(first, "go run ") {
		t.Fatalf("GOARCH does not apply to the README's first command: %s", first)
	}
	root, err := testenv.Repository()
	testenv.Check(t, err)
	t.Chdir(root)
	t.Setenv("GOARCH", "arm64")
	t.Setenv("XDG_STATE_HOME", t.TempDir()) // for the local store
	t.Setenv("TENURE_STORE", "")
	testenv.Check(t, os.Unsetenv("TENURE_STORE"))

	const register = `mount -t binfmt_misc none /proc/sys/fs/binfmt_misc || { echo "this test needs Linux 6.7 or later"; exit 1; }
		cat /usr/lib/binfmt.d/qemu-aarch64.conf >/proc/sys/fs/binfmt_misc/register
		`
	out := output(t, "unshare", "--map-root-user", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-ec", register+first)
	if !regexp.MustCompile(`(?m)^I lead with token \d+$`).MatchString(out) {
		t.Error("the command has not led")
	}
}
