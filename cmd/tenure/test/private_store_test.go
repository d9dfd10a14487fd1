//go:build unix

package test

import (
	"syscall"
	"testing"
)

// If TENURE_STORE is misspelt, each host leads alone.
func TestAQuietMemberWarnsOfAPrivateStore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, args := range [][]string{{"run", "a", "-q", "--", "sleep", "600"}, {"campaign", "b", "-q", "--on-elected", "true"}} {
		p := w.command(args...).unsetenv("TENURE_STORE").setenv("XDG_STATE_HOME=" + w.dir).begin()
		p.stderr.await(p, "need a shared --store")
		p.signal(syscall.SIGTERM)
	}
}
