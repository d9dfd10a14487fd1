//go:build linux

package embedded_test

import (
	"context"
	"net"
	"os"
	"runtime"
	"syscall"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/tenure-go/tenure/internal/testenv"
)

// dialAsNobody opens a connection that belongs to the user nobody. A socket gets the file system user of the thread that creates it.
func dialAsNobody(ctx context.Context, address string) (net.Conn, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := syscall.Setfsuid(65534); err != nil {
		return nil, err
	}
	defer func() { _ = syscall.Setfsuid(0) }() // root can always return
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// Status is a unary request. Snapshot is a stream, which takes another path through the server, and returns the whole database.
func TestSameUserRefusesTheRequestsAndStreamsOfOtherUsers(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		testenv.Missing(t, "root", "run the tests as root, who may change the user")
	}
	for name, c := range map[string]struct {
		sameUser, insecure bool
		want               codes.Code
	}{
		"default": {}, "SameUser": {sameUser: true, want: codes.PermissionDenied}, "SameUser and Insecure": {sameUser: true, insecure: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conf := config(t, "a")
			conf.SameUser, conf.Insecure = c.sameUser, c.insecure
			lead(t, start(t, conf))
			conn, err := grpc.NewClient(conf.Client, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(dialAsNobody))
			testenv.Check(t, err)
			defer func() { _ = conn.Close() }()
			client := pb.NewMaintenanceClient(conn)
			if _, err := client.Status(t.Context(), &pb.StatusRequest{}); status.Code(err) != c.want {
				t.Errorf("Status: got %v, want %v", err, c.want)
			}
			snapshot, err := client.Snapshot(t.Context(), &pb.SnapshotRequest{})
			if err == nil {
				_, err = snapshot.Recv()
			}
			if status.Code(err) != c.want {
				t.Errorf("Snapshot: got %v, want %v", err, c.want)
			}
		})
	}
}
