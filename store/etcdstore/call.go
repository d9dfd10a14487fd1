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

// begin returns the context of a request, or an error if the request must not be sent.
func (s *Store) begin(ctx context.Context) (context.Context, context.CancelFunc, error) {
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	if s.isClosed() {
		return nil, nil, errClosed
	}
	// The context does not pass the deadline to the server. The server would see it pass a
	// moment before the caller, and its answer could be mistaken for another error.
	//
	// WithRequireLeader makes a member that has lost the cluster say so at once, instead of
	// after a time-out.
	sent := context.WithoutCancel(ctx)
	if !fromOneServer(ctx) {
		sent = clientv3.WithRequireLeader(sent)
	}
	sent, cancel := context.WithCancel(sent)
	stopCaller := context.AfterFunc(ctx, cancel)
	stopStore := context.AfterFunc(s.ctx, cancel)
	return sent, func() { stopCaller(); stopStore(); cancel() }, nil
}

// once keeps the client from repeating a request that may have been executed. The client would
// do that when a request ends as cancelled or too late while its context is alive, for example
// when a proxy on the way shuts down. It does not when the context has ended.
func once(cancel context.CancelFunc) grpc.CallOption {
	return grpc.OnFinish(func(err error) {
		if code := status.Code(err); code == codes.Canceled || code == codes.DeadlineExceeded {
			cancel()
		}
	})
}

// do sends a request and returns the answer.
func do[Req, Res any](ctx context.Context, s *Store, what string,
	f func(context.Context, Req, ...grpc.CallOption) (Res, error), req Req,
) (res Res, err error) {
	err = s.call(ctx, what, func(ctx context.Context, opts []grpc.CallOption) error {
		res, err = f(ctx, req, opts...)
		return err
	})
	return res, err
}

// call sends a request. It must be answered by the deadline of ctx, or within the store's
// timeout if there is none.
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
	err = s.signed(sent, func(ctx context.Context, opts []grpc.CallOption, t *token) error {
		if err := s.shared.admit(ctx); err != nil {
			return err
		}
		var server peer.Peer // stays empty while there is no connection to send on
		err := f(ctx, append(opts, grpc.Peer(&server)))
		s.shared.note(err)
		if ended(err) && server.Addr != nil && errors.Is(bounded.Err(), context.DeadlineExceeded) {
			s.login.silent(t)
		}
		return err
	})
	switch {
	case err == nil:
		return nil
	case ended(err) && bounded.Err() != nil && ctx.Err() == nil && !s.isClosed():
		return s.secure.explain(unavailable("%s: no answer within %v%s", what, s.timeout, unconnected(err)))
	}
	return s.fail(ctx, err, what)
}

// errLearner is how a learner refuses requests that only full members of the cluster serve. Its
// name differs between the versions of etcd's modules.
var errLearner = rpctypes.Error(errors.New("etcdserver: rpc not supported for learner"))

const (
	// tries is how often a request is sent while etcd refuses its token.
	tries = 4
	// learnerTries is how often a request is sent for each endpoint while learners refuse it.
	// Endpoints take turns, but other requests do so, too, so this one may meet the same
	// learner several times.
	learnerTries = 10
)

// signed sends a request in the user's name. If the server refuses it because of the token or an
// old certificate, or because the server is a learner, it was not executed. It is then sent again,
// with new credentials or to another server.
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
			s.conns.replaceIf(connected) // etcd takes the user from the certificate of the connection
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
		once(cancel),
	}, t)
}
