//go:build unix

package test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// awaitContent waits until a file holds a text.
func (w *world) awaitContent(name, want string) {
	w.t.Helper()
	testenv.Eventually(w.t, fmt.Sprintf("%q in %s", want, name), func() bool {
		got, err := os.ReadFile(w.path(name))
		return err == nil && string(got) == want
	})
}

// A reader never sees only a part of the file.
func TestWatchReplacesTheFileAsAWhole(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	endpoint := strings.Repeat("x", 4<<10)
	a := w.hooked("a", "--endpoint", endpoint)
	b := w.hooked("b", "--endpoint", endpoint)
	watch := w.start("watch", "n", "--write", "leader")
	want := func(id string) string { return fmt.Sprintf("%s\t%s\t%d\n", id, endpoint, w.token("n")) }
	w.awaitContent("leader", want("a"))
	size := len(w.read("leader"))
	stop, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for {
			got, err := os.ReadFile(w.path("leader"))
			if err != nil || len(got) < size || len(got) > size+2 || !strings.HasSuffix(string(got), "\n") {
				t.Errorf("%d bytes, want %d: %.40q, %v", len(got), size, got, err)
				return
			}
			select {
			case <-stop:
				return
			default:
			}
		}
	}()
	for i := range 20 {
		to := []string{"b", "a"}[i%2]
		w.awaitState(to, "waiting")
		w.do("transfer", "n", "--to", to, "--yes").expect(0)
		w.awaitContent("leader", want(to))
	}
	close(stop)
	<-done
	watch.stop(syscall.SIGINT)
	watch = w.start("watch", "n", "--write", "other")
	w.awaitContent("other", want("a"))
	watch.stop(syscall.SIGTERM)
	a.ends()
	b.ends()
}
