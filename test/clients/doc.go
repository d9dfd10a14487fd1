// Package clients tests the clients of "tenure agent".
//
// TestClients plays the agent against the probes of the Python and Node clients, with the cases of
// clients/cases.json. TestProbe does so for any other probe. clients/README.md describes both.
//
// TestEnds has the table of the ways in which a function or its program ends, with real agents. tools/clients runs it.
//
// TestOtherRuntimes installs Bun and Deno with npm, and runs that table and the shared cases under both.
//
// The tests whose names begin with TestRelease pair the clients and the agent of today with those of a
// release. tools/clients runs them for the last release.
//
// TestCampaign runs real agents, and only on request. It needs the command in -tenure:
//
//	TENURE_SCALE=1 go test ./test/clients -v -count 1 -run TestCampaign -tenure PATH
package clients
