package bench

import (
	"context"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// traffic counts the messages between clients and etcd.
type traffic struct{ requests, events, upkeep atomic.Int64 }

// counts has the number of messages in both directions.
type counts struct {
	requests int64 // reads, transactions, leases, and watches that begin or end
	events   int64 // messages of watches that have events
	upkeep   int64 // renewals, signs of life of watches, and all other messages on streams
}

func (t *traffic) now() counts {
	return counts{t.requests.Load(), t.events.Load(), t.upkeep.Load()}
}

func (c counts) since(before counts) counts {
	return counts{c.requests - before.requests, c.events - before.events, c.upkeep - before.upkeep}
}

func (t *traffic) options() []grpc.DialOption {
	return tapped(tap{
		call: func(any) { t.requests.Add(1) },
		sent: func(m any) {
			if w, ok := m.(*pb.WatchRequest); ok && w.GetProgressRequest() == nil {
				t.requests.Add(1)
			} else {
				t.upkeep.Add(1)
			}
		},
		received: func(m any) {
			if w, ok := m.(*pb.WatchResponse); ok && len(w.Events) > 0 {
				t.events.Add(1)
			} else {
				t.upkeep.Add(1)
			}
		},
	})
}

// tap has functions that are called for each message. Calls and sent messages are reported before
// they are sent, and received messages after they have arrived.
type tap struct {
	call, sent, received func(m any)
}

func tapped(t tap) []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
			t.call(req)
			return invoke(ctx, method, req, reply, cc, opts...)
		}),
		grpc.WithChainStreamInterceptor(func(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
			s, err := open(ctx, desc, cc, method, opts...)
			return tappedStream{s, t}, err
		}),
	}
}

type tappedStream struct {
	grpc.ClientStream
	tap tap
}

func (s tappedStream) SendMsg(m any) error {
	s.tap.sent(m)
	return s.ClientStream.SendMsg(m)
}

func (s tappedStream) RecvMsg(m any) error {
	err := s.ClientStream.RecvMsg(m)
	if err == nil {
		s.tap.received(m)
	}
	return err
}
