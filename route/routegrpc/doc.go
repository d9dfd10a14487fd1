// Package routegrpc takes gRPC calls to the leader of an election. A client needs the store of the
// members:
//
//	conn, err := grpc.NewClient("tenure:///billing",
//		grpc.WithResolvers(routegrpc.Resolver(st)),
//		grpc.WithUnaryInterceptor(routegrpc.UnaryClientInterceptor),
//		grpc.WithTransportCredentials(credentials))
//
// The connection goes to the endpoint of the leader, and moves when another member leads. While
// nobody leads, calls fail with [codes.Unavailable], "the election "billing" has no leader". With
// [grpc.WaitForReady] they wait. With the interceptor they wait, too, and are repeated if no handler has
// seen them, so a hand-over costs a moment, and no call. Streams are not repeated: open them again when they fail
// with codes.Unavailable, as they do until the next leader serves.
//
// The members serve with a [route.Router], whose Serve runs while they lead:
//
//	server := grpc.NewServer(
//		grpc.UnaryInterceptor(routegrpc.UnaryServerInterceptor(r)),
//		grpc.StreamInterceptor(routegrpc.StreamServerInterceptor(r)))
//	pb.RegisterAccountsServer(server, accounts)
//	go server.Serve(listener) // at the Endpoint of the member m
//	err = m.Lead(ctx, "billing", r.Serve, tenure.LeadOptions{})
//
// Then handlers run only on the leader, the next leader waits for them, and [route.TermOf] returns
// the term to their context.
//
// Give every call a deadline: if the leader's host goes silent, nothing else ends the calls that it
// has got.
package routegrpc
