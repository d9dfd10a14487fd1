// Package warn implements the warnings that all kinds of members share, and the default logger for programs that configure none.
//
//	watcher.go       detects the start and end of a store outage, and of a wait after a failover
//	streak.go        detects the start and end of a streak of failed requests
//	failures.go      logs requests that keep failing
//	storewarning.go  detects that a store's warning has cleared
//	refusals.go      decides when a client gives up on a store that refuses it
//	orders.go        messages about pauses and drains, including lost ones
//	term.go          messages at the end of a term
//	requests.go      the request names passed to tenure.Trace.Trouble
//	panics.go        logs the stack of a recovered panic
//	repeats.go       suppresses repeated log lines
//	logger.go        the default logger
package warn
