package once

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"slices"

	"github.com/tenure-go/tenure/internal/format/keyspace"
)

// A reconciliation reads all jobs in the scope and all announcements. If every replica reconciled whenever another one changed, adding one
// job would cause traffic that grows with the cube of the number of replicas. So a replica skips "harmless" changes, which cannot alter its
// decisions. It still reconciles in these cases:
//
//	the other replica                                         reason to reconcile
//	--------------------------------------------------------  ---------------------------------------------------
//	has a different scope, or no readable announcement        a job may move into a scope
//	has one of our jobs with a different digest               the conflict needs a warning, and a task may move
//	has an extra job, and is missing one of ours              both may be the same task, which would run twice
//	has an extra job, and one of our tasks has only an ID     no digest shows whether that task has moved
//	has another version of one of our jobs                    it may have both, which ends their link
//	dropped a job that no live replica has                    the job may have to be retired
//	dropped one of our jobs, and had different sources        the store may still have its Source for the job
//	has changed or left, and one of our tasks has InOrder     its schedule or limit may no longer apply
//	has left, and the watch may have merged changes           it may have added a job just before leaving
//
// Invariants:
//
//   - Only a reconciliation names or retires a job, and it decides from a fresh read. So skipping one can never retire a job by mistake.
//   - A replica relies on another to keep a job alive only if it will notice when that replica drops the job.

// sourcedPeer is the stored form of the list of jobs that a replica publishes.
type sourcedPeer struct {
	peer
	Sources []byte `json:"sources,omitempty"` // see hashSources
}

func announceSources(p peer, tasks map[string]Task) sourcedPeer {
	return sourcedPeer{p, hashSources(tasks)}
}

// hashSources returns a hash that is equal for two replicas if they write the same sources for the same jobs.
func hashSources(tasks map[string]Task) []byte {
	h := sha256.New()
	for _, job := range slices.Sorted(maps.Keys(tasks)) {
		h.Write(keyspace.Encode([]any{job, tasks[job].Source}))
	}
	return h.Sum(nil)[:6]
}

// decodeSources returns the hash in an announcement, or nil.
func decodeSources(value []byte) []byte {
	var p sourcedPeer
	_ = json.Unmarshal(value, &p) // on error there is no hash, which at worst costs an extra reconciliation
	return p.Sources
}

// isHarmless reports whether a change in another replica's keys can be ignored without a reconciliation. f.mu must be held.
func (f *fleetView) isHarmless(before, now replicaKeys, merged bool) bool {
	rf := &f.filter
	for _, s := range []replicaKeys{before, now} {
		if s.exists() && (s.peer == nil || s.peer.Scope != rf.own.Scope) {
			return false
		}
	}
	var kept map[jobHash]digestHash
	switch {
	case now.exists() && (!rf.agreesWith(now.peer) || rf.ignoresOrder(now.peer)), !now.exists() && merged:
		return false
	case !before.exists():
		return true
	case len(rf.own.Ordered) > 0:
		return false
	case now.exists():
		kept = now.peer.digests
	}
	sameSources := bytes.Equal(before.sources, rf.sources)
	for job := range before.peer.digests {
		if _, has := kept[job]; has {
			continue
		}
		if _, own := rf.own.digests[job]; own && !sameSources || !own && f.mayRetire(job) {
			return false
		}
	}
	return true
}

// ignoresOrder reports whether p has release 0.11.0, while this replica has a task with InOrder.
func (rf *replicaFilter) ignoresOrder(p *peer) bool { return p.Start == "" && len(rf.own.Ordered) > 0 }

// agreesWith reports whether p's jobs are compatible with this replica's, so that this replica need not choose different jobs for its
// tasks.
func (rf *replicaFilter) agreesWith(p *peer) bool {
	shared := 0
	for job, theirs := range p.digests {
		if ours, has := rf.own.digests[job]; has && ours != theirs || rf.versions[job] {
			return false
		} else if has {
			shared++
		}
	}
	return shared == len(p.digests) || shared == len(rf.own.digests) && !rf.idsAlone
}

// mayRetire reports whether this replica may have to retire a job for which it has no task. f.mu must be held.
func (f *fleetView) mayRetire(job jobHash) bool {
	rf := &f.filter
	if rf.own.Scope == "" && !rf.jobs[job] {
		return false
	}
	for _, s := range f.replicas {
		if s.peer == nil || s.peer.Member == rf.own.Member { // skip our own announcement, because the view's copy may be stale
			continue
		}
		if _, has := s.peer.digests[job]; has && (rf.jobs[job] || s.peer.Scope == rf.own.Scope) {
			return false
		}
	}
	return true
}
