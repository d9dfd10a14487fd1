package embedded

import (
	"context"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/tenure-go/tenure/internal/host/localuser"
)

// This file implements Config.SameUser. The handshake checks each connection once. It lets a foreign connection in, so that each request can
// fail with the reason: a client would take a closed connection for an outage, and retry forever.

// userCheck is the transport of a server without TLS. It attaches a refusal to each connection of another user.
type userCheck struct {
	credentials.TransportCredentials
}

type refusal struct {
	credentials.AuthInfo
	err error
}

func (c Config) userCheck() []grpc.ServerOption {
	if !c.SameUser || c.Insecure || c.ClientTLS != (TLS{}) {
		return nil
	}
	return []grpc.ServerOption{grpc.Creds(userCheck{insecure.NewCredentials()})}
}

func (c userCheck) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := c.TransportCredentials.ServerHandshake(conn)
	if err != nil {
		return nil, nil, err
	}
	if why := localuser.Check(conn); why != nil {
		info = refusal{info, status.Errorf(codes.PermissionDenied,
			`%v; to serve other users, start "tenure serve" with certificates, or with --insecure if you trust all users of the host`, why)}
	}
	return conn, info, nil
}

// admit returns an error if the server does not serve the request with the given context.
func (s *Server) admit(ctx context.Context) error {
	if p, ok := peer.FromContext(ctx); ok {
		if r, refused := p.AuthInfo.(refusal); refused {
			return r.err
		}
	}
	if s.pending.Load() {
		return errPending
	}
	return nil
}
