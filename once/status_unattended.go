package once

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// A dead replica's keys vanish with its lease, so nothing shows how long a job has had no replica. To let readers tell a restart from an
// outage, each replica periodically writes the current time to a "last seen" key that has no lease. Replicas with the same jobs share that
// key.
//
//	event                                                    what the replica does
//	-------------------------------------------------------  -------------------------------------------------------
//	it announces a different set of jobs                     writes its key, and deletes superseded and expired keys
//	seenEvery has passed, even while it is shutting down     writes its key
//
// Invariants:
//
//   - Only readers use these keys, so a failed write never delays a job.
//   - A job without such a key is never unattended. So deleting a key raises no alert. A live replica recreates it.

const (
	// Replicas write their last-seen time every seenEvery, and a job is unattended once that time is older than longestAbsence. So a
	// restart that takes less than the difference never raises an alert.
	seenEvery, longestAbsence = 2 * time.Minute, 5 * time.Minute
	// keptSeen is how long the last-seen key of dead replicas is kept. By then even a monthly job is reported as late.
	keptSeen = 32 * 24 * time.Hour
)

// lastSeen is the value under keyspace.LastSeenPrefix.
type lastSeen struct {
	Format int       `json:"v"`
	At     time.Time `json:"at"`
	Jobs   []byte    `json:"jobs"` // the jobHash of each job, sorted and concatenated
}

func decodeLastSeen(e store.Entry) (s lastSeen, ok bool) {
	ok = strings.HasPrefix(e.Key, keyspace.LastSeenPrefix) && json.Unmarshal(e.Value, &s) == nil
	return s, ok && s.Format == format && len(s.Jobs)%len(jobHash{}) == 0
}

// lastSeenIn returns when each job last had a replica.
func lastSeenIn(l *store.Listing) map[jobHash]time.Time {
	seen := map[jobHash]time.Time{}
	for _, e := range l.Entries {
		if s, ok := decodeLastSeen(e); ok {
			for h := range slices.Chunk(s.Jobs, len(jobHash{})) {
				seen[jobHash(h)] = later(seen[jobHash(h)], s.At)
			}
		}
	}
	return seen
}

// isUnattended computes Job.Unattended. The other fields of j must already be set.
func (k *jobKeys) isUnattended(j Job, now time.Time) bool {
	if k.lastSeen.IsZero() || len(j.Replicas)+len(j.Stopping) > 0 || j.Paused || j.Next.IsZero() {
		return false
	}
	limit := k.lastSeen.Add(longestAbsence)
	takenOver := k.hasBegunSince(limit) || k.spec.Since.After(limit) // Do runs the job without writing a last-seen key
	return now.After(limit) && !takenOver
}
