//go:build linux

package embedded_test

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Status is a unary request. Snapshot is a stream, which takes another path through the server, and returns the whole database.
func TestSameUserRefusesTheRequestsAndStreamsOfOtherUsers(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		testenv.Missing(t, "root", "run the tests as root, who may change the user")
	}
	curl := testenv.Program(t, "curl", "curl")
	for name, c := range map[string]struct{ sameUser, insecure, refused bool }{
		"default": {}, "SameUser": {sameUser: true, refused: true}, "SameUser and Insecure": {sameUser: true, insecure: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conf := config(t, "a")
			conf.SameUser, conf.Insecure = c.sameUser, c.insecure
			lead(t, start(t, conf))
			for _, method := range []string{"Maintenance/Status", "Maintenance/Snapshot"} {
				client := exec.CommandContext(t.Context(), curl, "-q", "--silent", "--noproxy", "*", "--max-time", "60", "--http2-prior-knowledge",
					"--header", "Content-Type: application/grpc", "--data-binary", "@-", "--dump-header", "-", "--output", os.DevNull,
					"http://"+conf.Client+"/etcdserverpb."+method)
				client.Stdin = strings.NewReader("\x00\x00\x00\x00\x00") // an empty gRPC message
				client.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
				client.Dir = "/"
				want := "grpc-status: 0"
				if c.refused {
					want = "grpc-status: 7" // PermissionDenied
				}
				if headers, err := client.Output(); !strings.Contains(string(headers), want) {
					t.Errorf("%s: got %q, %v; want %s", method, headers, err, want)
				}
			}
		})
	}
}
