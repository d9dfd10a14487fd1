// Package service is the quickest way to run a replicated service: one replica leads, and the others stand by.
//
//	svc := service.New(st, "billing", service.Options{})
//	err := svc.Run(ctx, work, &http.Server{Addr: "127.0.0.1:9100", Handler: svc.Handler()})
//
// [Service.Run] joins the election with history enabled, and calls work while this replica leads. When ctx ends, it hands over and returns
// nil, whether the replica was leading or standing by. [Service.Handler] serves the same routes as "tenure run --listen": the leader,
// health, readiness, and a page for browsers.
//
// By default, an error from work ends Run, so most services set [tenure.LeadOptions.Retry] in [Options.Lead]. Work that ignores its context
// ends the process; see [tenure.Options.NeverExit].
//
// [Service.Schedule] adds jobs, and [Service.Shard] adds shards. [Loop] makes work from one round, and ends the term if a round hangs. [Main]
// opens the store and handles signals. docs/guide/programs.md has a program that uses all four.
//
// To forward requests to the leader, set [tenure.Options.Endpoint], and pass [github.com/tenure-go/tenure/route.Router.Serve] to Run as the
// work, as examples/service does. For Prometheus, put the result of [github.com/tenure-go/tenure/promtrace.ForService] into
// [Options.Metrics].
package service
