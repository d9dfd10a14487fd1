// Package route forwards HTTP requests to the leader of an election, so clients can send them to any member:
//
//	r, err := route.New(st, "web", route.Options{})
//	server := &http.Server{Addr: "10.0.0.1:80", Handler: r.Handler(app)}
//	go server.ListenAndServe()
//	m, err := tenure.Join(ctx, st, tenure.Options{Endpoint: "10.0.0.1:80"})
//	err = m.Lead(ctx, "web", r.Serve, tenure.LeadOptions{})
//
// The leader calls the handler app, all others forward to the leader's endpoint or redirect there. An
// endpoint is "host:port" or a URL such as "https://host/base". Streams and WebSockets are forwarded,
// too. While nobody leads, requests wait for the next leader. A process that never calls [Router.Serve] is a
// proxy in front of the members.
//
// Requests are a part of the leader's work: a handler is called only while the term is held, and the
// next leader starts when the last handler has returned. See [Router.Serve] for what happens to
// requests under way, and [TermOf] for the token to send with each write.
//
// To stop a member, cancel the context of [tenure.Member.Lead] first. The member then forwards, until you have shut
// down the server. Close the router and the member after that.
//
// # When a request is sent again
//
//  1. The request was certainly not handled: there was no connection to the leader, or the leader
//     answered that it does not lead. Then it goes to the same leader again or to the next one,
//     until [Options.Wait] is over.
//  2. The answer was lost: the connection broke before the answer began, or the leader's host stays
//     silent after its term. Then nobody knows whether the request was carried out. It is sent once
//     more if its method is GET, HEAD, OPTIONS, TRACE, PUT or DELETE, or if it has the header
//     Idempotency-Key. The router keeps net/http from adding repeats of its own.
//  3. In both cases, a body must still be there. One of up to 64 KiB is read first and kept. A longer
//     one, or one without a Content-Length, is streamed, and cannot be sent again once a part of it
//     has been sent.
//
// If no leader takes a request, the answer is 503 with Retry-After, and the request was not carried
// out. If it may have been carried out, the answer is 502. The body says why.
//
// # What the leader sees
//
// A forwarded request has the URL, the Host and the headers that the client sent. X-Forwarded-For,
// X-Forwarded-Host and X-Forwarded-Proto are those of the client's connection; [Options.Rewrite] can
// keep what a proxy in front has set. On the leader itself these headers come from the client.
//
// Members mark the requests that they pass on: with the header Tenure-Forwarded, or in a redirect
// with the parameter tenure-term. A marked request is not forwarded again, and is redirected to
// later leaders only, so there are no loops. Handlers do not see the marks. A client that sends one
// itself may get a 503 where others are forwarded, and nothing else.
package route
