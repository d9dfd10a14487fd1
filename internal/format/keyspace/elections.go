package keyspace

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/tenure-go/tenure/store"
)

// Prefixes of the keys; docs/design.md has the table.
const (
	LeadersPrefix    = "leaders/"
	CandidatesPrefix = "candidates/"
	MembersPrefix    = "members/"
	AnnouncePrefix   = "announce/"
	HistoryPrefix    = "history/"
	UnstoppedPrefix  = "unstopped/"
	ReadinessPrefix  = "readiness/"
	DataPrefix       = "data/"

	// historyPagesPrefix is outside HistoryPrefix, so that a listing of the histories does not include their pages.
	historyPagesPrefix = "history-pages/"

	// Operators' orders: pauses, drains and transfers. Every session polls these keys. A session that must react immediately also watches
	// them.
	ControlPrefix  = "control/"
	PausePrefix    = ControlPrefix + "elections/"
	DrainPrefix    = ControlPrefix + "members/"
	TransferPrefix = ControlPrefix + "transfers/"

	sessionsPrefix = "sessions/"
	termsPart      = "terms/"
)

// SessionID returns the name of the session that holds a lease. All names have the same length,
// so no session's prefix is a prefix of another's.
func SessionID(id store.LeaseID) string { return fmt.Sprintf("%016x", uint64(id)) }

// LeaseOf returns the lease of a session.
func LeaseOf(session string) (store.LeaseID, bool) {
	id, err := strconv.ParseUint(session, 16, 64)
	return store.LeaseID(id), err == nil && id != 0 && sessionID.MatchString(session)
}

// SeatKey is the key of an election's seat, the record that names its leader.
func SeatKey(election string) string { return LeadersPrefix + Escape(election) }

// CandidatesOf is the prefix of all candidates of an election.
func CandidatesOf(election string) string { return CandidatesPrefix + Escape(election) + "/" }

// CandidateKey is the key of one candidate.
func CandidateKey(election, session string) string { return CandidatesOf(election) + session }

// TermsOf is the prefix of a session's TermKeys, one for each election that the session leads.
func TermsOf(session string) string { return sessionsPrefix + session + "/" + termsPart }

// TermKey is the key of a copy of the election's leader record, stored under the leader's session.
func TermKey(session, election string) string { return TermsOf(session) + Escape(election) }

// PauseKey exists while the election is paused.
func PauseKey(election string) string { return PausePrefix + Escape(election) }

// DrainKey exists while the member is drained: it gives up leadership and does not accept it again.
func DrainKey(member string) string { return DrainPrefix + Escape(member) }

// JobsMember returns the ID of the member that runs the jobs of a service's replica. The nonce differs for each process, so that a restarted
// replica need not wait for the long TTL of its jobs.
func JobsMember(replica, nonce string) string { return replica + "/jobs-" + nonce }

// ReplicaOf is the inverse of JobsMember. It returns "" for any other member.
func ReplicaOf(member string) string {
	if replica, _, ok := strings.CutLast(member, JobsMember("", "")); ok {
		return replica
	}
	return ""
}

// JobDrainKeys returns the keys of the drains that keep a member from beginning a job. The first is the member's own. The argument host may be
// empty.
func JobDrainKeys(member, host string) []string {
	keys := []string{DrainKey(member)}
	if replica := ReplicaOf(member); replica != "" && replica != host {
		keys = append(keys, DrainKey(replica))
	}
	if host != "" && host != member {
		keys = append(keys, DrainKey(host))
	}
	return keys
}

// HostDrainKey exists while a host is drained. Sessions do not obey it directly; instead, each member on the host gets its own DrainKey.
//
// The key is under DrainPrefix, so that stores and package move treat it like any other drain. It cannot collide with a member's key,
// because Escape never produces "%h".
func HostDrainKey(host string) string { return DrainPrefix + "%host:" + Escape(host) }

// TransferKey holds an order for the election's leader to hand over to a named member. The key is on the leader's lease.
func TransferKey(election string) string { return TransferPrefix + Escape(election) }

// AnnounceKey holds the announcement (data for other processes) that an election's leader has published.
func AnnounceKey(election string) string { return AnnouncePrefix + Escape(election) }

// HistoryKey holds an election's most recent terms, written by their leaders. The election protocol does not use it.
func HistoryKey(election string) string { return HistoryPrefix + Escape(election) }

// HistoryPagesOf is the prefix of the pages that hold a job's older terms. It ends in "%:", which Escape never produces. If it ended in a
// slash, RoleOf would mistake the pages of a job named "leaders" for leader records.
func HistoryPagesOf(election string) string { return historyPagesPrefix + Escape(election) + "%:" }

// HistoryPageKey is the key of the nth page that was split off the history record at the given revision. Page keys sort in the order in
// which they were written.
func HistoryPageKey(election string, from store.Revision, n int) string {
	return fmt.Sprintf("%s%016x-%d", HistoryPagesOf(election), uint64(from), n)
}

// MemberKey names the session that owns a member's ID.
func MemberKey(id string) string { return MembersPrefix + Escape(id) }

// UnstoppedKey holds a member's report of the work that it failed to stop.
func UnstoppedKey(id string) string { return UnstoppedPrefix + Escape(id) }

// ReadinessKey holds the readiness report of a "tenure run" member.
func ReadinessKey(id string) string { return ReadinessPrefix + Escape(id) }

// ReleasesKey records which releases of the user's program were tried in an election, and which of them proved to work.
func ReleasesKey(election string) string { return "releases/" + Escape(election) }

var (
	escaper   = strings.NewReplacer("%", "%25", "/", "%2F")
	unescaper = strings.NewReplacer("%25", "%", "%2F", "/")
)

// Escape turns a name into a single key segment, so that the keys of "a/b" are not under the prefix of "a".
func Escape(name string) string { return escaper.Replace(name) }

// Unescape undoes Escape.
func Unescape(segment string) string { return unescaper.Replace(segment) }

// CutLast splits a key after its last slash.
func CutLast(key string) (folder, last string) {
	at := strings.LastIndexByte(key, '/') + 1
	return key[:at], key[at:]
}
