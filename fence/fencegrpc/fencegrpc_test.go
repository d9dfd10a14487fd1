package fencegrpc_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/fence"
	"github.com/tenure-go/tenure/fence/fencegrpc"
	"github.com/tenure-go/tenure/fence/internal/paused"
	"github.com/tenure-go/tenure/internal/testenv"
)

// place is a service to which leaders write their tokens, in a call or in a stream.
type place struct {
	token  atomic.Int64
	pauses sync.Map // by token: what pauses the leader
}

// put is one of the worst handlers: it does not look at its context.
func (p *place) put(token int64) {
	if pause, ok := p.pauses.Load(tenure.Token(token)); ok {
		pause.(func(bool))(true)
	}
	p.token.Store(token)
}

var (
	// The leader sends its token twice, and gets it back each time.
	putStream = grpc.StreamDesc{StreamName: "PutStream", ClientStreams: true, ServerStreams: true, Handler: func(srv any, ss grpc.ServerStream) error {
		first, second := new(wrapperspb.Int64Value), new(wrapperspb.Int64Value)
		if err := ss.RecvMsg(first); err != nil {
			return err
		}
		if err := ss.SendMsg(first); err != nil {
			return err
		}
		if err := ss.RecvMsg(second); err != nil {
			return err
		}
		srv.(*place).put(second.Value)
		return ss.SendMsg(second)
	}}
	service = grpc.ServiceDesc{ServiceName: "test.Place", HandlerType: (*any)(nil), Streams: []grpc.StreamDesc{putStream}, Methods: []grpc.MethodDesc{{
		MethodName: "Put",
		Handler: func(srv any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
			in := new(wrapperspb.Int64Value)
			if err := decode(in); err != nil {
				return nil, err
			}
			handler := func(_ context.Context, req any) (any, error) {
				srv.(*place).put(req.(*wrapperspb.Int64Value).Value)
				return req, nil
			}
			if intercept == nil {
				return handler(ctx, in)
			}
			return intercept(ctx, in, &grpc.UnaryServerInfo{Server: srv, FullMethod: "/test.Place/Put"}, handler)
		},
	}}}
)

// start has the server serve the place, and connects to it.
func start(srv *grpc.Server, p *place) (conn *grpc.ClientConn, stop func() error, err error) {
	srv.RegisterService(&service, p)
	grpc_health_v1.RegisterHealthServer(srv, health.NewServer())
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, err
	}
	done := make(chan error, 1)
	go func() { done <- srv.Serve(l) }()
	//lint:ignore SA1019 NewClient is newer than the gRPC that the module requires
	conn, err = grpc.Dial(l.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials())) //nolint:staticcheck // as above
	return conn, func() error {
		if conn != nil {
			_ = conn.Close() // what it has to say, calls have said
		}
		srv.Stop()
		return <-done
	}, err
}

func serve(t *testing.T, p *place, opts ...grpc.ServerOption) *grpc.ClientConn {
	t.Helper()
	conn, stop, err := start(grpc.NewServer(opts...), p)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := stop(); err != nil {
			t.Error(err)
		}
	})
	return conn
}

func newGate(t *testing.T, opts fence.GateOptions) *fence.Gate {
	t.Helper()
	opts.Elections = []string{"nightly"}
	g, err := fence.NewGate(fence.FileMarks(paused.Folder(t)), opts)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func fenced(g *fence.Gate) []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(fencegrpc.UnaryServerInterceptor(g)),
		grpc.ChainStreamInterceptor(fencegrpc.StreamServerInterceptor(g)),
	}
}

func put(ctx context.Context, conn grpc.ClientConnInterface, token tenure.Token) error {
	return conn.Invoke(ctx, "/test.Place/Put", wrapperspb.Int64(int64(token)), new(wrapperspb.Int64Value))
}

// putInStream pauses between its messages.
func putInStream(ctx context.Context, conn grpc.ClientConnInterface, token tenure.Token, pause func(bool)) error {
	ctx, cancel := context.WithCancel(ctx) // ends the stream after an error
	defer cancel()
	cs, err := conn.NewStream(ctx, &putStream, "/test.Place/PutStream")
	if err != nil {
		return err
	}
	for range 2 {
		// If it fails, RecvMsg returns the reason.
		_ = cs.SendMsg(wrapperspb.Int64(int64(token)))
		if err := cs.RecvMsg(new(wrapperspb.Int64Value)); err != nil {
			return err
		}
		pause(false)
	}
	return nil
}

func TestPausedLeadersDoNotReachHandlers(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	refusal := errors.New("refused")
	for _, c := range []struct {
		what   string
		rounds int
		put    func(context.Context, grpc.ClientConnInterface, tenure.Token, func(bool)) error
	}{
		{"calls", 1000, func(ctx context.Context, conn grpc.ClientConnInterface, token tenure.Token, _ func(bool)) error {
			return put(ctx, conn, token)
		}},
		{"streams", 1000, putInStream},
	} {
		play := func(t *testing.T, rounds int, opts ...grpc.ServerOption) paused.Result {
			p := new(place)
			conn := serve(t, p, opts...)
			r, err := paused.Place{
				Write: func(ctx context.Context, token tenure.Token, pause func(bool)) error {
					p.pauses.Store(token, pause)
					defer p.pauses.Delete(token)
					pause(false)
					err := c.put(ctx, fencegrpc.Conn(conn, fence.Term{Election: "nightly", Token: token}), token, pause)
					if status.Code(err) == codes.FailedPrecondition {
						return refusal
					}
					return err
				},
				Last:    func(context.Context) (tenure.Token, error) { return tenure.Token(p.token.Load()), nil },
				Refusal: refusal,
			}.Play(t.Context(), rounds, 0)
			if err != nil {
				t.Fatal(err)
			}
			return r
		}
		t.Run(c.what, func(t *testing.T) {
			t.Parallel()
			if r := play(t, c.rounds, fenced(newGate(t, fence.GateOptions{}))...); r.Stale > 0 || r.Refused == 0 {
				t.Errorf("%+v", r)
			}
			if r := play(t, 100); r.Stale == 0 {
				t.Errorf("without a fence: %+v", r)
			}
		})
	}
}

func TestCodesOfRefusals(t *testing.T) {
	t.Parallel()
	conn := serve(t, new(place), fenced(newGate(t, fence.GateOptions{}))...)
	ctx := t.Context()
	for _, c := range []struct {
		what string
		ctx  context.Context
		conn grpc.ClientConnInterface
		code codes.Code
		says string
	}{
		{"the newest token", ctx, fencegrpc.Conn(conn, fence.Term{Election: "nightly", Token: 7}), codes.OK, ""},
		{"an old token", ctx, fencegrpc.Conn(conn, fence.Term{Election: "nightly", Token: 6}), codes.FailedPrecondition, "token 6"},
		{"a token in a token", metadata.AppendToOutgoingContext(ctx, "tenure-token", "nightly=6", "other", "x"), fencegrpc.Conn(conn, fence.Term{Election: "nightly", Token: 7}), codes.OK, ""},
		{"no token", ctx, conn, codes.InvalidArgument, "without a token"},
		{"two tokens", metadata.AppendToOutgoingContext(ctx, "tenure-token", "nightly=6", "tenure-token", "nightly=7"), conn, codes.InvalidArgument, "send one"},
		{"another election", ctx, fencegrpc.Conn(conn, fence.Term{Election: "Zürich", Token: 7}), codes.InvalidArgument, "Zürich"},
	} {
		for kind, err := range map[string]error{"call": put(c.ctx, c.conn, 7), "stream": putInStream(c.ctx, c.conn, 7, func(bool) {})} {
			if status.Code(err) != c.code || err != nil && !strings.Contains(err.Error(), c.says) {
				t.Errorf("%s in a %s: %v", c.what, kind, err)
			}
		}
	}
	if err := put(ctx, fencegrpc.Conn(conn, fence.Term{}), 7); !errors.Is(err, tenure.ErrInvalid) {
		t.Errorf("an empty term: %v", err)
	}
	if _, err := grpc_health_v1.NewHealthClient(conn).Check(ctx, new(grpc_health_v1.HealthCheckRequest)); err != nil {
		t.Errorf("a health check: %v", err)
	}
}

func TestCallsWithoutATokenCanPass(t *testing.T) {
	t.Parallel()
	conn := serve(t, new(place), fenced(newGate(t, fence.GateOptions{Optional: true}))...)
	if err := errors.Join(put(t.Context(), conn, 7), putInStream(t.Context(), conn, 7, func(bool) {})); err != nil {
		t.Error(err)
	}
}
