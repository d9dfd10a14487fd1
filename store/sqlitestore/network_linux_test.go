package sqlitestore

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/internal/testenv"
)

// The test is not parallel, because it changes networkSystems.
func TestOnlyANetworkFileIsClaimed(t *testing.T) {
	var system unix.Statfs_t
	testenv.Check(t, unix.Statfs(t.TempDir(), &system))
	kind := uint32(system.Type)
	if name := networkSystems[kind]; name != "" {
		t.Skipf("the temporary directory is on %s", name)
	}
	defer delete(networkSystems, kind)
	for _, name := range []string{"", "NFS"} {
		networkSystems[kind] = name
		f := newFile(t)
		f.open(t, Options{})
		f.open(t, Options{})
		for _, suffix := range []string{hostSuffix, usersSuffix} {
			if _, err := os.Stat(string(f) + suffix); (err == nil) != (name != "") {
				t.Errorf("file system %q: %s: %v", name, suffix, err)
			}
		}
	}
}
