package keyspace

import (
	"slices"
	"strings"
)

// Role classifies a key for package failover. After a store failover, commits that could create a second leader must wait. The roles of a
// commit's keys determine whether it waits, and for how long.
type Role int

// The roles of keys.
const (
	RoleData        Role = iota // a user's key, or any unknown one
	RoleHarmless                // neither grants leadership nor records work
	RoleSeat                    // names an election's leader
	RoleCandidate               // like RoleHarmless, but the value contains a TTL
	RoleElection                // any other record of an election or its job
	RoleGroup                   // belongs to a group of shards
	RoleNames                   // JobNames, which serializes the assignment of job names
	RoleAppointment             // appoints the peer that watches a member (its deputy)
)

// harmlessFolders lists the prefixes whose direct children have RoleHarmless.
var harmlessFolders = []string{
	MembersPrefix, PeersPrefix, PausePrefix, DrainPrefix, HistoryPrefix, historyPagesPrefix, UnstoppedPrefix, ReadinessPrefix,
}

// ownedTrees lists the prefixes that contain one subtree per job or group. All keys in such a subtree, at any depth, have the given role.
var ownedTrees = []struct {
	root string
	role Role
}{
	{DataPrefix + Shards, RoleGroup},
	{DataPrefix + JobRuns, RoleElection},
	{DataPrefix + JobNotes, RoleElection},
}

// RoleOf returns a key's role, and the SeatKey of the election or group that the key belongs to, if any.
//
// The key may have any prefix, so RoleOf parses it from the end. That works because escaped names contain no slash. The prefix must not end
// in one of Tenure's own prefixes, such as "leaders/".
func RoleOf(key string) (role Role, seat string) {
	folder, last := CutLast(key)
	parent, owner := CutLast(strings.TrimSuffix(folder, "/"))
	if prefix, ok := strings.CutSuffix(parent, CandidatesPrefix); ok && isSession(last) {
		return RoleCandidate, prefix + LeadersPrefix + owner
	}
	if strings.HasSuffix(folder, LeadersPrefix) && !strings.HasSuffix(parent, DataPrefix+Shards) {
		return RoleSeat, key
	}
	for _, tree := range ownedTrees {
		if at := strings.LastIndex(parent, tree.root); at >= 0 {
			name, _, _ := strings.Cut(key[at+len(tree.root):], "/")
			return tree.role, key[:at] + LeadersPrefix + name
		}
	}
	if prefix, ok := strings.CutSuffix(folder, receiptsPrefix); ok {
		return RoleElection, prefix + LeadersPrefix + last
	}
	ofDeputy := strings.HasSuffix(parent, DeputiesPrefix) && isSession(owner)
	switch {
	case ofDeputy && !strings.HasSuffix(key, EndedKey(owner)):
		return RoleAppointment, ""
	case strings.HasSuffix(key, DataPrefix+JobNames):
		return RoleNames, ""
	case MayBeData(key):
		return RoleData, ""
	case ofDeputy, harmless(folder), strings.HasSuffix(key, LiftedKey):
		return RoleHarmless, ""
	}
	return RoleData, ""
}

// MayBeData reports whether a key could be user data, that is, whether it is under "data/" at any depth. Users can choose any name there,
// even one that looks like a Tenure key. It also returns true if "data/" is really part of the store's prefix, because the key alone cannot
// show the difference.
func MayBeData(key string) bool {
	folder, _ := CutLast(key)
	if before, ok := cutFolders(folder, clustersPrefix, "", StatePrefix, ""); ok {
		folder = before // skip the cluster's name and its state key, which may end in "data"
	}
	return strings.Contains(folder, DataPrefix)
}

// harmless reports whether the keys in folder have RoleHarmless: member records, operators' orders, copies of leader records, and the keys
// of a cluster's nodes. A copy is harmless because any commit that writes it also writes the leader record itself.
func harmless(folder string) bool {
	return slices.ContainsFunc(harmlessFolders, func(f string) bool { return strings.HasSuffix(folder, f) }) ||
		endsWith(folder, sessionsPrefix, "", termsPart) ||
		endsWith(folder, clustersPrefix, "", NodesPrefix) || endsWith(folder, clustersPrefix, "", StatePrefix, "")
}

func endsWith(folder string, last ...string) bool {
	_, ok := cutFolders(folder, last...)
	return ok
}

// cutFolders reports whether the path in folder ends with the given segments, and returns the part before them. An empty segment matches
// any segment.
func cutFolders(folder string, last ...string) (before string, ok bool) {
	for _, want := range slices.Backward(last) {
		var got string
		folder, got = CutLast(strings.TrimSuffix(folder, "/"))
		if !strings.HasSuffix(got+"/", want) {
			return "", false
		}
	}
	return folder, true
}

func isSession(segment string) bool {
	_, ok := LeaseOf(segment)
	return ok
}
