// Package testenv gives tests real servers and processes, free ports, a TCP proxy that can be cut,
// certificates, and ways to wait. The packages below it start the servers, and storeenv starts any
// of the stores.
//
// Tests come in two tiers. "make test" passes -short, and needs Go alone. A test that needs more, or
// that waits for real time to pass, calls [Slow] and runs in "make test-all". [Own], [Shared] and
// [Program] call Slow.
//
// A test that cannot do without a time limit uses [Retry]. A test that lacks a server, a program or
// a right calls [Missing]. Both leave a line for the summary of the run.
//
// Every process that [Start] starts dies with the process of the tests, on Linux even if that is
// killed.
//
// The package needs only the standard library. Only tests, their suites and the programs in test/ import it.
package testenv
