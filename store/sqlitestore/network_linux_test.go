package sqlitestore

import (
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/internal/host/networkfile"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// The test is not parallel, because it changes networkSystems.
func TestWarningOnANetworkFileSystem(t *testing.T) {
	var system unix.Statfs_t
	testenv.Check(t, unix.Statfs(t.TempDir(), &system))
	kind := uint32(system.Type)
	if name := networkSystems[kind]; name != "" {
		t.Skipf("the temporary directory is on %s", name)
	}
	here, there := Options{clock: newFakeClock("here", time.Hour)}, Options{clock: newFakeClock("there", time.Hour)}

	local := newFile(t)
	for _, opts := range []Options{here, there} {
		if text := store.Warning(local.open(t, opts)); text != "" {
			t.Errorf("a local file has the warning %q", text)
		}
	}

	networkSystems[kind] = "NFS"
	defer delete(networkSystems, kind)
	expect := func(who string, s *Store, precaution bool) {
		t.Helper()
		text := store.Warning(s)
		if !strings.Contains(text, s.path) || !strings.Contains(text, "NFS") || networkfile.IsPrecaution(text) != precaution {
			t.Errorf("%s has the warning %q; want the path and the file system, and a precaution: %v", who, text, precaution)
		}
	}
	shared := newFile(t)
	first := shared.open(t, here)
	grant(t, first, time.Minute)
	expect("the creator", first, true)
	expect("a second process of its host", shared.open(t, here), true)
	expect("another host", shared.open(t, there), false)
	grant(t, first, time.Minute)
	expect("the creator, after another host's write", first, false)
}
