package keyspace

import (
	"slices"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv/storedkeys"
	"github.com/tenure-go/tenure/store"
)

const (
	session = "00000000000000a1"
	stamp   = "2026-01-01T00:00:00Z"
	data    = DataPrefix
	group   = DataPrefix + Shards + "web/"

	leased  store.LeaseID = 1
	lasting               = store.NoLease
)

// keys has a row for each key in docs/design.md. Released members give these answers, so a change of a row needs a word in
// CHANGELOG.md.
var keys = []struct {
	pattern string
	example string
	lease   store.LeaseID
	role    Role
	content Content
}{
	{"leaders/<election>", SeatKey("web"), leased, RoleSeat, ContentSeat},
	{"leaders/<election>", SeatKey("web"), lasting, RoleSeat, ContentOrder}, // a vacancy
	{"candidates/<election>/<session>", CandidateKey("web", session), leased, RoleCandidate, ContentOther},
	{"sessions/<session>/terms/<election>", TermKey(session, "web"), leased, RoleHarmless, ContentOther},
	{"members/<id>", MemberKey("a"), leased, RoleHarmless, ContentOther},
	{"unstopped/<id>", UnstoppedKey("a"), leased, RoleHarmless, ContentOther},
	{"readiness/<id>", ReadinessKey("a"), leased, RoleHarmless, ContentOther},
	{"peers/<session>", PeerKey(session), leased, RoleHarmless, ContentOther},
	{"deputies/<session>/<nonce>", DeputiesOf(session) + "0000000000000007", leased, RoleAppointment, ContentOther},
	{"deputies/<session>/ended", EndedKey(session), leased, RoleHarmless, ContentOther},
	{"control/elections/<election>", PauseKey("web"), lasting, RoleHarmless, ContentOrder},
	{"control/members/<id>", DrainKey("a"), lasting, RoleHarmless, ContentOrder},
	{"control/members/%host:<host>", HostDrainKey("h"), lasting, RoleHarmless, ContentOrder},
	{"control/transfers/<election>", TransferKey("web"), leased, RoleData, ContentOrder}, // its commit requires the seat
	{"lifted/orders", LiftedKey, lasting, RoleHarmless, ContentMoveNote},
	{"announce/<election>", AnnounceKey("web"), leased, RoleData, ContentOther},  // its commit requires the seat
	{"releases/<election>", ReleasesKey("web"), lasting, RoleData, ContentOther}, // its commit requires the seat
	{"history/<election>", HistoryKey("web"), lasting, RoleHarmless, ContentHistory},
	{"history-pages/<election>%:<page>", HistoryPageKey("leaders", 7, 0), lasting, RoleHarmless, ContentOther}, // never in a small store
	{"moves/id", StoreIDKey, lasting, RoleData, ContentMoveNote},
	{"moves/drains/<id>", MovedDrainsPrefix + "X", lasting, RoleData, ContentOther},
	{"moves/last/<election>", ReceiptKey("web"), lasting, RoleElection, ContentMoveNote},
	{"data/once/<job>/<time>", data + RunsOf("web") + stamp, lasting, RoleElection, ContentRun},
	{"data/once-jobs/<job>/spec", data + JobSpecKey("web"), lasting, RoleElection, ContentSpec},
	{"data/once-jobs/<job>/source", data + JobSourceKey("web"), lasting, RoleElection, ContentSource},
	{"data/once-jobs/<job>/standby", data + JobStandbyKey("web"), lasting, RoleElection, ContentOther},
	{"data/once-jobs/<job>/ledger", data + JobLedgerKey("web"), lasting, RoleElection, ContentOther},
	{"data/once-jobs/<job>/stop", data + JobStopKey("web"), lasting, RoleElection, ContentOther},
	{"data/once-jobs/<job>/hand/<time>", data + HandRunsOf("web") + stamp, lasting, RoleElection, ContentHandRun},
	{"data/once-jobs/<job>/output/older", data + OlderRunsKey("web"), lasting, RoleElection, ContentOutput},
	{"data/once-jobs/<job>/output/<time>", data + OutputsOf("web") + stamp, lasting, RoleElection, ContentOutput},
	{"data/once-replicas/<id>", ReplicasPrefix + "a", leased, RoleData, ContentOther},
	{"data/once-replicas-jobs/<id>", ReplicaJobsPrefix + "a", leased, RoleData, ContentOther},
	{"data/once-replicas-stopping/<id>", StoppingPrefix + "a", leased, RoleData, ContentOther},
	{"data/once-replicas-requests/<id>/<job>", RunRequestsPrefix + "X/web", leased, RoleData, ContentOther},
	{"data/once-seen/<hash>", LastSeenPrefix + "ab12", lasting, RoleData, ContentOther},
	{"data/once-guard", data + JobNames, lasting, RoleNames, ContentOther},
	{"data/once-lane", data + JobFastPath, lasting, RoleData, ContentOther},
	{"data/.shards/<group>/spec", GroupKey("web"), lasting, RoleGroup, ContentOther},
	{"data/.shards/<group>/plan", group + GroupPlan, lasting, RoleGroup, ContentOther},
	{"data/.shards/<group>/homes", group + GroupHomes, lasting, RoleGroup, ContentOther},
	{"data/.shards/<group>/f/<shard>", group + GroupFailures + "1", lasting, RoleGroup, ContentFailure},
	{"data/.shards/<group>/o/<shard>", group + GroupOrders + "1", lasting, RoleGroup, ContentOrder},
	{"data/.shards/<group>/m/<session>", group + GroupSessions + session, leased, RoleGroup, ContentOther},
	{"data/.shards/<group>/s/<shard>", group + GroupSeats + "1", leased, RoleGroup, ContentOther},
	{"data/...", data + "app/users/x", lasting, RoleData, ContentOther},
	{"data/...", data + "app/members/x", lasting, RoleData, ContentOther},
	{"data/...", data + "app/history/x", lasting, RoleData, ContentOther},
	{"clusters/<name>/nodes/<id>", ClusterOf("c") + NodesPrefix + "a", leased, RoleHarmless, ContentOther},
	{"clusters/<name>/state/<key>/<id>", ClusterOf("c") + StatePrefix + "load/a", leased, RoleHarmless, ContentOther},
	{"clusters/<name>/members/<id>", ClusterOf("c") + MemberKey("a"), leased, RoleHarmless, ContentOther},
	{"clusters/<name>/control/members/<id>", ClusterOf("c") + DrainKey("a"), lasting, RoleHarmless, ContentOrder},
	{".tenure/base", BaseKey, lasting, RoleData, ContentOther}, // a handle writes its own keys past the wait
	{".tenure/hold", HoldKey, leased, RoleData, ContentOther},
	{".tenure/failover", FailoverKey, leased, RoleData, ContentOther},
	{".tenure/timers/<lease>/progress", TimersPrefix + session + "/progress", leased, RoleData, ContentOther},
	{".tenure/timers/<lease>/<hash>", TimersPrefix + session + "/ab12", leased, RoleData, ContentOther},
	{".tenure/jump", JumpKey, lasting, RoleData, ContentOther},
	{".tenure/jumps", JumpsKey, lasting, RoleData, ContentOther},
	{".tenure/waited", WaitedKey, lasting, RoleData, ContentOther},
	{".tenure/lost", LostKey, lasting, RoleData, ContentOther},
	{".tenure/standbys", StandbysKey, lasting, RoleData, ContentOther},
	{".tenure/~witnesses/<lease>", WitnessesOf(1), leased, RoleData, ContentOther},
	{".tenure/~witnesses/<lease>/<witness>", WitnessKey(1, 2), leased, RoleData, ContentOther},
	{".tenure/~witnessed", WitnessedKey, lasting, RoleData, ContentOther},
	{".tenure/~taken/<hash>", TakenKey(SeatKey("web")), lasting, RoleData, ContentOther},
}

func TestKeys(t *testing.T) {
	for _, k := range keys {
		if k.pattern != storedkeys.UsersData && !storedkeys.Matcher(k.pattern).MatchString(k.example) {
			t.Errorf("%q does not have the form %s", k.example, k.pattern)
		}
		for _, prefix := range []string{"", "app", "/team/app/"} {
			key := prefix + k.example
			if role, _ := RoleOf(key); role != k.role {
				t.Errorf("%q has the role %d, want %d", key, role, k.role)
			}
			if prefix != "" && k.pattern == storedkeys.UsersData {
				continue // ContentOf knows the user's data only without a prefix
			}
			if content, _ := ContentOf(key, k.lease); content != k.content {
				t.Errorf("%q has the content %d, want %d", key, content, k.content)
			}
		}
	}
}

func TestTheDesignListsTheSameKeys(t *testing.T) {
	listed, err := storedkeys.Patterns("../../../docs/design.md")
	if err != nil {
		t.Fatal(err)
	}
	var tested []string
	for _, k := range keys {
		tested = append(tested, k.pattern)
	}
	if tested = slices.Compact(tested); !slices.Equal(listed, tested) {
		t.Errorf("docs/design.md lists the keys\n%q\nand this file has rows for\n%q", listed, tested)
	}
}
