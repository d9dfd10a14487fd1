package embedded_test

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure/embedded"
	"github.com/tenure-go/tenure/internal/testenv"
)

// peerRole is the role of a child that starts two servers of three. A directory and
// their addresses for clients and for peers follow.
const peerRole = "peer of nobody: "

// lonely runs two servers whose third peer has a name that does not resolve.
func lonely(args string) int { //nolint:unparam // an exit code; its parent kills it
	var dir string
	var clients, peers [2]string
	if _, err := fmt.Sscan(args, &dir, &clients[0], &clients[1], &peers[0], &peers[1]); err != nil {
		fmt.Println(err)
		return 1
	}
	ended := make(chan error)
	for i, name := range []string{"a", "c"} {
		go func() {
			s, err := embedded.Start(context.Background(), embedded.Config{
				Name: name, Dir: filepath.Join(dir, name), Client: clients[i],
				Peers:  map[string]string{"a": peers[0], "b": "b.invalid:2380", "c": peers[1]},
				Logger: slog.New(slog.NewTextHandler(os.Stdout, &slog.HandlerOptions{Level: slog.LevelDebug})),
			})
			if err == nil {
				<-s.Done()
			}
			ended <- err
		}()
	}
	fmt.Println(<-ended)
	return 1
}

// Etcd uses the proxy variables of the environment for its peers, too. But a proxy does not
// know the peers, and no error mentions the proxy.
func TestPeersAreReachedWithoutAProxy(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	var asked atomic.Int64
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		cancel()
		w.WriteHeader(http.StatusBadGateway)
	}))
	defer proxy.Close()
	cmd := exec.CommandContext(ctx, os.Args[0])
	cmd.Env = append(os.Environ(), childRole+"="+peerRole+strings.Join(append([]string{t.TempDir()}, addresses(t, 4)...), " "), "HTTP_PROXY="+proxy.URL, "HTTPS_PROXY="+proxy.URL, "NO_PROXY=")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	tried := false
	lines := bufio.NewScanner(out)
	for !tried && lines.Scan() {
		line := lines.Text()
		t.Log(line)
		tried = strings.Contains(line, "etcd: ") && strings.Contains(line, "lookup b.invalid")
	}
	cancel()
	_ = cmd.Wait() // it was killed
	if n := asked.Load(); n != 0 || !tried {
		t.Errorf("the proxy was asked %d times; etcd has tried to reach its peer: %v", n, tried)
	}
}
