//go:build unix

package test

import (
	"syscall"
	"testing"
)

// Members with peers are meant for several hosts, and each would lead alone.
func TestAQuietMemberWithPeersWarnsOfAPrivateStore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.command("run", "n", "-q", "--peer-listen", "127.0.0.1", "--", "sleep", "600").unsetenv("TENURE_STORE").setenv("XDG_STATE_HOME=" + w.dir).begin()
	p.stderr.await(p, "need a shared --store")
	p.signal(syscall.SIGTERM)
}
