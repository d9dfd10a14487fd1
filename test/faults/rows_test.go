//go:build unix

package faults

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// row is a row of the table "What fails" in docs/guarantees.md.
type row struct {
	fails  string // its first cell
	faults []fault
	// test covers a row that concerns only the user's function or the clock, or that needs simulated time. It is a test of package tenure.
	test string
}

// fault is one way in which the failure of a row happens.
type fault struct {
	name  string
	run   func(*cell)
	needs feature
	ttl   time.Duration // of the first attempt; 0: shortTTL
	slow  bool          // only in a round
	// slowOn names setups on which it runs only in a round, because their servers are costly to start.
	slowOn string
	shards bool // see withShards
}

var rows = []row{
	{fails: "the leader's process dies", faults: []fault{
		{name: "leader-restarts", run: leaderRestarts, ttl: longTTL},
	}},
	{fails: "the leader's host or network fails", faults: []fault{
		{name: "leader-killed", run: leaderKilled},
		{name: "node-killed", run: nodeKilled},
	}},
	{fails: "the leader or its host is paused", faults: []fault{
		{name: "leader-paused", run: leaderPaused},
	}},
	{fails: "a renewal fails or hangs", faults: []fault{
		{name: "connections-break", run: connectionsBreak, needs: network},
		{name: "connections-silent", run: connectionsSilent, needs: network, ttl: 4 * time.Second},
		{name: "server-restarts", run: serverRestarts, needs: ownServer, ttl: longTTL, slowOn: "postgres"},
		{name: "proxy-says-404", run: proxySaysNotFound, needs: network | plainHTTP},
	}},
	{fails: "Kubernetes, Consul or S3 answers 429 or 5xx", test: "TestLeaderKeepsItsTermIfFewRequestsSucceed"},
	{fails: "the leader cannot reach the store", faults: []fault{
		{name: "leader-cut-off", run: leaderCutOff, needs: network},
	}},
	{fails: "no member can reach the store", faults: []fault{
		{name: "all-cut-off", run: allCutOff, needs: network},
		{name: "server-killed", run: serverKilled, needs: ownServer, slowOn: "postgres consul"},
	}},
	{fails: "the store renews, but cannot be read", faults: []fault{
		{name: "reads-fail", run: readsFail},
	}},
	{fails: "the store refuses the member (password, rights)", faults: []fault{
		{name: "member-refused", run: memberRefused, needs: accounts},
	}},
	{fails: "the store takes longer than the time for a request", faults: []fault{
		{name: "writes-slow", run: writesSlow, needs: network, ttl: 4 * time.Second},
		{name: "writes-slow-at-join", run: joinsSlowly, needs: network | quickGrant, ttl: 4 * time.Second, slow: true},
		{name: "writes-too-slow", run: writesTooSlow, needs: network, ttl: 4 * time.Second, slow: true},
	}},
	{fails: "the store is unreachable at a clean end", faults: []fault{
		{name: "resigns-cut-off", run: resignsCutOff, needs: network},
	}},
	{fails: "a watch is silent", faults: []fault{
		{name: "watch-silent", run: watchSilent, needs: network | notifies},
	}},
	{fails: "a watch breaks", faults: []fault{
		{name: "watch-breaks", run: watchBreaks, needs: network, ttl: longTTL},
	}},
	{fails: "history is compacted under a watch", faults: []fault{
		{name: "history-compacted", run: historyCompacted, needs: ownServer, slow: true},
	}},
	{fails: "a reply is lost", faults: []fault{
		{name: "reply-lost", run: replyLost, needs: network, ttl: 6 * time.Second},
		{name: "shared-reply-lost", run: sharedReplyLost, needs: network, ttl: 6 * time.Second, slowOn: "etcd postgres redis-full consul kube"},
	}},
	{fails: "somebody revokes the lease", faults: []fault{
		{name: "lease-revoked", run: leaseRevoked},
	}},
	{fails: "somebody deletes or overwrites the seat", faults: []fault{
		{name: "seat-deleted", run: seatDeleted},
	}},
	{fails: "the seat cannot be read", faults: []fault{
		{name: "seat-corrupt", run: seatCorrupt},
	}},
	{fails: "the store has lost commits (restored, emptied, failed over)", faults: []fault{
		{name: "emptied", run: emptied, needs: ownServer},
		{name: "restored", run: restored, needs: ownServer},
		{name: "failover", run: primaryKilled, needs: failover, slowOn: "postgres-async"},
		{name: "failover-forgets", run: failoverForgets, needs: failover | forgetful},
		{name: "primary-demoted", run: primaryDemoted, needs: failover | switchover, slowOn: "postgres-sync"},
		{name: "election-goes-on", run: electionGoesOn, needs: failover | switchover, ttl: longTTL, slowOn: "postgres-sync"},
		{name: "slot-moves", run: slotMoves, needs: failover | sharded},
	}},
	{fails: "PostgreSQL, MySQL or Redis fails over", faults: []fault{
		{name: "failover-in-hand-over", run: failoverInHandOver, needs: failover | confirming},
		{name: "failover-to-laggard", run: failoverToLaggard, needs: failover | lagging},
		{name: "failover-planned", run: failoverPlanned, needs: failover | planned},
		{name: "failover-keeps-term", run: failoverKeepsTerm, needs: failover | lagging, ttl: 10 * time.Second},
	}},
	{fails: "the store shows an older state than before", faults: []fault{
		{name: "restored-in-pause", run: restoredInPause, needs: ownServer, slowOn: "postgres consul"},
	}},
	{fails: "the function fails or panics", test: "TestLeadReturnsWhatItsFunctionEndsWith"},
	{fails: "the function hangs, and its session is renewed", test: "TestAHungLeaderWhoseRenewalsGoOnIsDeposedWithoutAnOverlap"},
	{fails: "terms end again and again", test: "TestAMemberThatFlapsStandsBack"},
	{fails: "a `Policy` cannot tell", test: "TestAPolicySaysWhoCampaigns"},
	{fails: "the function overruns its stop time", test: "TestAFunctionThatOverrunsKeepsTheSeatAndIsReported"},
	{fails: "the first candidate in line is dead too", faults: []fault{
		{name: "two-killed", run: twoKilled},
		{name: "standby-killed", run: standbyKilled},
	}},
	{fails: "the successor dies while it gets the seat", faults: []fault{
		{name: "successor-killed", run: successorKilled},
	}},
	{fails: "a member restarts with the ID that it had", faults: []fault{
		{name: "restart-waits", run: restartWaits},
	}},
	{fails: "another live process has the ID", faults: []fault{
		{name: "id-in-use", run: idInUse},
	}},
	{fails: "another process took the ID during an outage", faults: []fault{
		{name: "id-taken", run: idTaken},
	}},
	{fails: "the wall clock is set", test: "TestEitherClockEndsATerm"},
	{fails: "clock rates differ by more than `Bounds.Drift`", test: "TestTwoHoldWhenTheStoresClockIsFasterThanItsBound"},
	{fails: "the store is closed under a member", faults: []fault{
		{name: "store-closed", run: storeClosed},
	}},
	{fails: "a `Trace` callback blocks", test: "TestASlowTraceDelaysNothing"},
}

func allFaults() (all []fault) {
	for _, r := range rows {
		all = append(all, r.faults...)
	}
	return append(all, withShards(all)...)
}

func TestTheSuiteHasEachRowOfThePage(t *testing.T) {
	page, err := os.ReadFile("../../docs/guarantees.md")
	testenv.Check(t, err)
	_, section, _ := strings.Cut(string(page), "## What fails")
	section, _, _ = strings.Cut(section, "\n## ")
	_, section, _ = strings.Cut(section, "|---|")
	var onPage []string
	for _, m := range regexp.MustCompile(`\n\| (.+?) \|`).FindAllStringSubmatch(section, -1) {
		onPage = append(onPage, m[1])
		if !slices.ContainsFunc(rows, func(r row) bool { return r.fails == m[1] }) {
			t.Errorf("the page has the row %q: add it to rows", m[1])
		}
	}
	private, err := filepath.Glob("../../*_test.go")
	testenv.Check(t, err)
	files, err := filepath.Glob("../core/*_test.go")
	testenv.Check(t, err)
	var source strings.Builder
	for _, file := range append(files, private...) {
		text, err := os.ReadFile(file)
		testenv.Check(t, err)
		source.Write(text)
	}
	for _, r := range rows {
		if !slices.Contains(onPage, r.fails) {
			t.Errorf("the page has no row %q", r.fails)
		}
		if len(r.faults) == 0 && !strings.Contains(source.String(), "\nfunc "+r.test+"(") {
			t.Errorf("%q has no fault, and package tenure has no test %q", r.fails, r.test)
		}
	}
	for _, f := range allFaults() {
		if !slices.ContainsFunc(setups, func(s setup) bool { return s.offers.has(f.needs) }) {
			t.Errorf("no store can have the fault %s", f.name)
		}
	}
}
