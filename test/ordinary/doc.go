// Package ordinary compares Tenure with the tools that it replaces, on ordinary days: the database restarts, a deployment arrives, a
// host reboots. All programs are real, and have their default settings or those of the manual's recipe.
//
// "make ordinary" runs each event of events_linux_test.go against each subject of subjects_linux_test.go, and writes the table in
// test/bench/README.md. It fails if Tenure does more harm than its rival, unless prices_test.go names the promise that costs that harm.
//
// "make round ONLY=failovers" uses the same rig for a campaign of restarts and promotions at random moments.
//
// Both need root on Linux, because each host has namespaces of its own. "make test" runs only the tests of their verdicts.
package ordinary
