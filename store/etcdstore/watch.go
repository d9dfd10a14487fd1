package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"github.com/tenure-go/tenure/internal/storectx/lazywatch"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/changes"
)

// errLeft means that the consumer of a watch has stopped.
var errLeft = errors.New("left")

// Watch implements store.Store. Each watch has its own gRPC stream, which is read only as fast as the consumer takes changes. So a slow
// consumer applies backpressure to the server, and nothing is buffered here.
func (s etcd) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return changes.Sequence(func(tell func(store.Changes) error) error { return s.watch(ctx, prefix, max(after, 0), tell) })
}

func (s *Store) watch(caller context.Context, prefix string, after store.Revision, tell func(store.Changes) error) error {
	ctx, end, err := s.begin(caller)
	if err != nil {
		return err
	}
	defer end()
	upto := after
	var left error // why the watch must stop
	pass := func(res *pb.WatchResponse) error {
		for _, ch := range s.changes(res, upto) {
			left = caller.Err()
			if s.isClosed() {
				left = errClosed
			}
			if left == nil {
				upto = ch.Revision
				left = tell(ch)
			}
			if left != nil {
				return errLeft
			}
		}
		return nil
	}
	err = s.signed(ctx, func(ctx context.Context, opts []grpc.CallOption, t *token) error {
		err := s.stream(ctx, opts, s.watchRequest(prefix, after), pass)
		if errors.Is(err, errSilent) {
			s.login.silent(t)
		}
		return err
	})
	switch {
	case left != nil:
		return left
	case errors.Is(err, errSilent) && caller.Err() == nil:
		return unavailable("watch: no response from the server for %v", s.idleTime(caller)+s.quiet)
	case errors.Is(err, errClosing) && caller.Err() == nil && !s.isClosed():
		return unavailable("watch: the server is closing the connection")
	}
	return s.fail(caller, err, "watch")
}

// stream opens a watch and hands its responses to the callback pass. It returns when the server ends the watch, falls silent or shuts down,
// or when the callback returns an error.
func (s *Store) stream(ctx context.Context, opts []grpc.CallOption, req *pb.WatchRequest, pass func(*pb.WatchResponse) error) error {
	var leaving sync.WaitGroup
	defer leaving.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	p := &watchdog{idle: s.idleTime(ctx), quiet: s.quiet, silence: cancel}
	defer p.stop()
	fail := func(err error) error {
		switch cause := context.Cause(ctx); {
		case errors.Is(cause, errSilent):
			return errSilent
		case errors.Is(cause, errClosing) && status.Code(err) == codes.Canceled:
			return errClosing
		}
		return err
	}

	p.listen(false)
	conn := s.conns.forStream(ctx)
	stream, err := pb.NewWatchClient(conn).Watch(ctx, opts...)
	if err != nil {
		return fail(err)
	}
	leaving.Go(func() {
		if awaitClosing(ctx, conn) {
			cancel(errClosing)
		}
	})
	_ = stream.Send(req) // if Send fails, Recv returns the error
	p.opened(stream)
	for answered := false; ; answered = true {
		p.listen(answered)
		res, err := stream.Recv()
		p.stop()
		if err == nil {
			err = refusal(res)
		}
		if err != nil {
			return fail(err)
		}
		if err := pass(res); err != nil {
			return err
		}
	}
}

var errClosing = errors.New("the connection is closing")

// awaitClosing blocks until conn has no server left that accepts new requests, and returns true. It returns false if ctx ends or conn is
// closed.
//
// A server that is shutting down accepts no new requests, but waits up to 7 s for open streams to finish. So a watch must close its stream,
// or it delays every restart of a single server by that long.
func awaitClosing(ctx context.Context, conn *grpc.ClientConn) bool {
	for state := conn.GetState(); state != connectivity.Ready; state = conn.GetState() { // may not be Ready yet for a new stream
		if !conn.WaitForStateChange(ctx, state) {
			return false
		}
	}
	return conn.WaitForStateChange(ctx, connectivity.Ready) && conn.GetState() != connectivity.Shutdown
}

// watchRequest returns a request for the changes from the given revision onward. That includes the revision itself, whose changes the
// caller drops. Starting one revision later would cause two problems: etcd sends no progress notifications for a watch that starts at a
// future revision, and it reports a compaction only if the start is below the compacted revision.
func (s *Store) watchRequest(prefix string, after store.Revision) *pb.WatchRequest {
	prefix = s.prefix + prefix
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
		Key:            []byte(prefix),
		RangeEnd:       []byte(clientv3.GetPrefixRangeEnd(prefix)),
		StartRevision:  int64(max(after, 1)),
		ProgressNotify: true,
	}}}
}

// refusal returns why the server ends the watch, or nil.
func refusal(res *pb.WatchResponse) error {
	switch {
	case res.GetCompactRevision() != 0:
		return status.Error(codes.OutOfRange, "etcdserver: mvcc: required revision has been compacted")
	case res.GetCanceled():
		// The reason is the text of an error, with its code in front.
		reason := res.GetCancelReason()
		var code, text string
		if _, err := fmt.Sscanf(reason, "rpc error: code = %s desc = ", &code); err == nil {
			text = reason[len("rpc error: code =  desc = ")+len(code):]
		} else {
			text = reason
		}
		return status.Error(codes.FailedPrecondition, text)
	}
	return nil
}

// changes returns the events in res that are newer than upto, grouped by revision. etcd never splits a revision across responses.
func (s *Store) changes(res *pb.WatchResponse, upto store.Revision) []store.Changes {
	rev := store.Revision(res.GetHeader().GetRevision())
	if len(res.GetEvents()) == 0 {
		if res.GetCreated() || rev < upto {
			return nil
		}
		return []store.Changes{{Revision: rev}} // a progress notification: all changes up to rev have been sent
	}
	var all []store.Changes
	for _, ev := range res.GetEvents() {
		e := store.Event{Entry: s.entry(ev.Kv)}
		if e.Entry.Modified <= upto {
			continue
		}
		if ev.Type == clientv3.EventTypeDelete {
			e = store.Event{Deleted: true, Entry: store.Entry{Key: e.Entry.Key, Modified: e.Entry.Modified}}
		}
		if n := len(all); n == 0 || all[n-1].Revision != e.Entry.Modified {
			all = append(all, store.Changes{Revision: e.Entry.Modified})
		}
		last := &all[len(all)-1]
		last.Events = append(last.Events, e)
	}
	return all
}

var errSilent = errors.New("no response from the server")

// idleTime returns how long the watch with the given context may be idle before it asks the server for a progress notification.
func (s *Store) idleTime(ctx context.Context) time.Duration {
	if lazywatch.Is(ctx) {
		return 4 * s.quiet
	}
	return s.quiet
}

// watchdog ends a watch whose server has stopped responding. A connection to a frozen or partitioned server stays open, so it looks just
// like an idle watch. After an idle period the watchdog requests a progress notification, and cancels the watch if none arrives.
type watchdog struct {
	idle    time.Duration // the wait before it requests a notification
	quiet   time.Duration // the wait for that notification, or for the stream to open
	silence context.CancelCauseFunc

	mu     sync.Mutex
	stream pb.Watch_WatchClient // nil until the stream is open
	timer  *time.Timer
	wait   int // generation number, used to ignore timers from earlier waits
	asked  bool
	// answered is set after the first message. The server confirms a new watch immediately, so silence before that is not idleness.
	answered bool
}

// listen starts the wait for a message, or for the stream to open.
func (p *watchdog) listen(answered bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked, p.answered = false, answered
	p.start()
}

func (p *watchdog) start() {
	wait, limit := p.wait, p.idle
	if p.asked || !p.answered {
		limit = p.quiet
	}
	p.timer = time.AfterFunc(limit, func() { p.onTimeout(wait) })
}

// onTimeout requests a progress notification on the first timeout, and cancels the watch on the second.
func (p *watchdog) onTimeout(wait int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case wait != p.wait: // stale timer: it fired before watchdog.stop could cancel it
	case p.asked || p.stream == nil:
		p.silence(errSilent)
	default:
		p.asked = true
		_ = p.stream.Send(askProgress) // if Send fails, Recv returns the error
		p.start()
	}
}

var askProgress = &pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}

// opened hands the stream to the watchdog. After that nothing else may send on it, because concurrent Sends are unsafe.
func (p *watchdog) opened(stream pb.Watch_WatchClient) {
	p.stop()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stream = stream
}

// stop cancels the wait that watchdog.listen started.
func (p *watchdog) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wait++
	if p.timer != nil {
		p.timer.Stop()
	}
}
