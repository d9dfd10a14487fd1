//go:build unix

package test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// TestOldScriptsOfDoozerKnowTheMaster checks that scripts of elect-run-command run unchanged under
// "tenure campaign". All hosts must know the master, even after it was killed.
func TestOldScriptsOfDoozerKnowTheMaster(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	scripts, err := filepath.Abs("testdata/doozer")
	if err != nil {
		t.Fatal(err)
	}
	hosts := map[string]*proc{}
	address := func(id string) string { return id + ".example:80" }
	for _, id := range []string{"a", "b", "c"} {
		if err := os.Mkdir(w.path(id), 0o700); err != nil {
			t.Fatal(err)
		}
		hook := fmt.Sprintf(`cd %s && MASTER="$TENURE_ENDPOINT" %s/`, id, scripts)
		hosts[id] = w.start("campaign", "jobs", "--id", id, "--endpoint", address(id),
			"--on-elected", hook+"master && rm -f proxy", "--on-follower", hook+"slave && rm -f address")
	}
	// master waits until one of the hosts has the address, and the others send requests there.
	master := func() (id string) {
		testenv.Eventually(t, "a master that all know", func() bool {
			id = ""
			for host := range hosts {
				if _, err := os.Stat(w.path(host + "/address")); err == nil {
					id = host
				}
			}
			for host := range hosts {
				proxy, err := os.ReadFile(w.path(host + "/proxy"))
				if id == "" || host != id && (err != nil || strings.TrimSpace(string(proxy)) != "upstream "+address(id)) {
					return false
				}
			}
			return true
		})
		return id
	}
	first := master()
	hosts[first].signal(syscall.SIGKILL)
	hosts[first].expect(-1)
	delete(hosts, first)
	if next := master(); next == first {
		t.Errorf("%s was killed, and is still the master", first)
	}
	for _, p := range hosts {
		p.ends()
	}
}
