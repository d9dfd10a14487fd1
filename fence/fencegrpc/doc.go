// Package fencegrpc lets a gRPC server refuse the calls of a former leader. The leader sends its fencing token
// with each call; see package [fence].
//
//	// The leader. The connection may serve many terms.
//	accounts := pb.NewAccountsClient(fencegrpc.Conn(conn, fence.Of(t)))
//
//	// The server. Its database needs the table of fence.CreateTable.
//	gate, err := fence.NewGate(fence.SQLMarks(db), fence.GateOptions{Elections: []string{"billing"}})
//	...
//	srv := grpc.NewServer(
//		grpc.ChainUnaryInterceptor(authenticate, fencegrpc.UnaryServerInterceptor(gate)),
//		grpc.ChainStreamInterceptor(authenticateStream, fencegrpc.StreamServerInterceptor(gate)))
//
// A refused call has one of these codes, and no handler has seen it:
//
//	FailedPrecondition    a newer leader has sent a call
//	InvalidArgument       there is no token, or it cannot be read, or it is of another election
//	Unavailable           the marks cannot be reached
//	DeadlineExceeded      an older call has not returned in time
//
// A call or stream that a newer leader cuts off also ends with FailedPrecondition, unless its handler succeeds or has an error of its
// own. The handler may have done a part of its work by then.
//
// Calls of gRPC's own services, such as health checks, need no token.
package fencegrpc
