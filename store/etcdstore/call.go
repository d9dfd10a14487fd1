package etcdstore

import (
	"context"
	"errors"
	"math"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// callTimeout limits calls whose context has no deadline.
const callTimeout = 10 * time.Second

// begin returns the context to send a request with, or an error if ctx has ended or the store is closed.
func (s *Store) begin(ctx context.Context) (context.Context, context.CancelFunc, error) {
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	if s.isClosed() {
		return nil, nil, errClosed
	}
	// Strip the deadline so that gRPC doesn't send it to the server. The server could time out just before the caller does, and its reply
	// could be mistaken for a different error.
	//
	// WithRequireLeader makes a server that has lost contact with the cluster fail the request immediately, not after a timeout.
	sent := context.WithoutCancel(ctx)
	if !fromOneServer(ctx) {
		sent = clientv3.WithRequireLeader(sent)
	}
	sent, cancel := context.WithCancel(sent)
	stopCaller := context.AfterFunc(ctx, cancel)
	stopStore := context.AfterFunc(s.ctx, cancel)
	return sent, func() { stopCaller(); stopStore(); cancel() }, nil
}

// noRetry stops the etcd client from resending a request that may already have been executed. The client retries a request that fails with
// Canceled or DeadlineExceeded while its context is still live, for example when a proxy shuts down. So noRetry cancels the context on
// those errors.
func noRetry(cancel context.CancelFunc) grpc.CallOption {
	return grpc.OnFinish(func(err error) {
		if code := status.Code(err); code == codes.Canceled || code == codes.DeadlineExceeded {
			cancel()
		}
	})
}

// do is [Store.call] for a unary RPC: it sends req with f and returns the response.
func do[Req, Res any](ctx context.Context, s *Store, what string,
	f func(context.Context, Req, ...grpc.CallOption) (Res, error), req Req,
) (res Res, err error) {
	err = s.call(ctx, what, func(ctx context.Context, opts []grpc.CallOption) error {
		res, err = f(ctx, req, opts...)
		return err
	})
	return res, err
}

// call runs f, which sends one request, and translates its error. The request times out at ctx's deadline, or after s.timeout if ctx has
// none.
func (s *Store) call(ctx context.Context, what string, f func(context.Context, []grpc.CallOption) error) error {
	bounded := ctx
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		bounded, cancel = context.WithTimeout(ctx, s.timeout)
		defer cancel()
	}
	sent, end, err := s.begin(bounded)
	if err != nil {
		return err
	}
	defer end()
	defer s.silence.Begin(bounded)()
	client, began := s.conns.peek(), time.Now()
	err = s.signed(sent, func(ctx context.Context, opts []grpc.CallOption, t *token) error {
		if err := s.sharedClient.admit(ctx); err != nil {
			return err
		}
		var server peer.Peer // stays empty if the request was never sent
		err := f(ctx, append(opts, grpc.Peer(&server)))
		s.sharedClient.note(err)
		if ended(err) && server.Addr != nil && errors.Is(bounded.Err(), context.DeadlineExceeded) {
			s.login.silent(t)
		}
		return err
	})
	switch {
	case err == nil:
		s.conns.answered(client, began)
		return nil
	case ended(err) && bounded.Err() != nil && ctx.Err() == nil && !s.isClosed():
		return s.secure.explain(unavailable("%s: no answer within %v%s", what, s.timeout, unconnected(err)))
	}
	return s.fail(ctx, err, what)
}

// errLearner is a learner's reply to a request that only voting members serve. etcd's modules export it under different names depending on
// their version, so it is rebuilt from its text.
var errLearner = rpctypes.Error(errors.New("etcdserver: rpc not supported for learner"))

const (
	// tries is the maximum number of attempts for a request whose credentials etcd rejects.
	tries = 4
	// learnerTries is the maximum number of attempts per endpoint for a request that learners reject. Round-robin is shared with concurrent
	// requests, so one request may hit the same learner several times.
	learnerTries = 10
)

// signed sends a request with the user's credentials. A request that is rejected because of a stale auth token or an outdated client
// certificate, or because the server is a learner, was not executed. So it is safe to retry it with new credentials or on another server.
func (s *Store) signed(ctx context.Context, request func(context.Context, []grpc.CallOption, *token) error) error {
	for try := 1; ; try++ {
		t, err := s.try(ctx, request)
		limit := 1
		switch {
		case s.login.refused(t, err):
			limit = tries
		case errors.Is(rpctypes.Error(err), errLearner):
			limit = learnerTries * len(s.client.Endpoints())
		case errors.Is(rpctypes.Error(err), rpctypes.ErrPermissionDenied) && s.secure.renewed():
			s.conns.replaceIf(connected) // reconnect: etcd takes the user from the connection's certificate
			limit = tries
		}
		if try >= limit {
			return err
		}
	}
}

func (s *Store) try(ctx context.Context, request func(context.Context, []grpc.CallOption, *token) error) (*token, error) {
	ctx, t, err := s.login.sign(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return t, request(ctx, []grpc.CallOption{
		grpc.WaitForReady(true),
		grpc.MaxCallRecvMsgSize(math.MaxInt32),
		noRetry(cancel),
	}, t)
}
