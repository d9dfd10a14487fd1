package once

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once/internal/schedule"
	"github.com/tenure-go/tenure/store"
)

// replicaInfo identifies a scheduler replica. It is stored under keyspace.ReplicasPrefix, and only affects which replica tries a job first.
type replicaInfo struct {
	Format int    `json:"v"`
	Host   string `json:"host"`
	Member string `json:"member"`
}

// drain returns a drain that applies to the replica, or nil.
func (p replicaInfo) drain(l *store.Listing) (found *store.Entry) {
	for _, key := range keyspace.JobDrainKeys(p.Member, p.Host) {
		found = cmp.Or(l.Entry(key), found)
	}
	return found
}

func (p replicaInfo) isDrained(l *store.Listing) bool { return p.drain(l) != nil }

// peer is an announcement: the value that a scheduler replica publishes to tell the others which jobs it has.
type peer struct {
	replicaInfo
	Scope string `json:"scope,omitempty"`
	Jobs  []byte `json:"jobs"` // a jobHash followed by a digestHash for each job, sorted
	// Schedules holds a hash of each job's schedule, in the order of Jobs.
	Schedules []byte    `json:"schedules,omitempty"`
	Since     time.Time `json:"since,omitzero"` // when Jobs, Schedules or Zones last changed
	// Zones holds the replica's UTC offsets for the time zones of its jobs, by zone name.
	Zones map[string]schedule.Offsets `json:"zones,omitempty"`
	// Ordered holds the jobHash of each job with Task.InOrder, by that limit.
	Ordered map[int][]byte `json:"ordered,omitempty"`
	// Clock is nil if the replica has not read the store's clock; see scheduler_clock.go. Release 0.11.0 omits it.
	Clock *clockReport `json:"clock,omitempty"`
	// Refused is the reason that was passed to Scheduler.Refuse.
	Refused string `json:"refused,omitempty"`
	// Start is a random ID for one call of Scheduler.Run. Unlike a member's ID, it changes whenever the replica loses its memory. Vouched
	// names the store's last loss of data, once the replica has written back its runs. Release 0.11.0 omits both.
	Start   string    `json:"start,omitempty"`
	Vouched time.Time `json:"vouched,omitzero"`

	digests, schedules map[jobHash]digestHash // indexes of Jobs and Schedules
	created            store.Revision         // the revision that created the entry; set only by peersUnder
}

// clockReport is the part of an announcement that describes the replica's clock.
type clockReport struct {
	Skew   int64     `json:"skew,omitempty"`  // seconds by which the clock is ahead of the store's; 0 if they agree
	Answer time.Time `json:"answer,omitzero"` // the replica's time when it answered the skews of others

	answered string // identifies those skews; not stored
}

type (
	jobHash    [6]byte
	digestHash [3]byte // zero if the task has no digest
)

const announcedSize = len(jobHash{}) + len(digestHash{})

func hashJob(job string) jobHash {
	sum := sha256.Sum256([]byte(job))
	return jobHash(sum[:])
}

func hashDigest(digest string) digestHash {
	if digest == "" {
		return digestHash{}
	}
	sum := sha256.Sum256([]byte(digest))
	return digestHash(sum[:])
}

func decodePeer(value []byte) (p peer, ok bool) {
	if json.Unmarshal(value, &p) != nil || p.Format != format || len(p.Jobs)%announcedSize != 0 {
		return peer{}, false
	}
	p.digests, p.schedules = map[jobHash]digestHash{}, map[jobHash]digestHash{}
	rest := p.Schedules
	for item := range slices.Chunk(p.Jobs, announcedSize) {
		p.digests[jobHash(item)] = digestHash(item[len(jobHash{}):])
		if len(rest) >= len(digestHash{}) {
			p.schedules[jobHash(item)], rest = digestHash(rest), rest[len(digestHash{}):]
		}
	}
	return p, true
}

func (p peer) has(job string) bool {
	_, ok := p.digests[hashJob(job)]
	return ok
}

// limitOf returns the replica's Task.InOrder for a job.
func (p peer) limitOf(job string) int {
	for limit, jobs := range p.Ordered {
		if hasJob(jobs, job) {
			return limit
		}
	}
	return 0
}

// hasJob reports whether the concatenated hashes include the job's.
func hasJob(hashes []byte, job string) bool {
	h := hashJob(job)
	for other := range slices.Chunk(hashes, len(h)) {
		if bytes.Equal(other, h[:]) {
			return true
		}
	}
	return false
}

func (p peer) sharesJob(other peer) bool {
	for job := range p.digests {
		if _, has := other.digests[job]; has {
			return true
		}
	}
	return false
}

// peersIn returns the announcements in l by member ID, and skips those that cannot be decoded.
func peersIn(l *store.Listing) map[string]peer { return peersUnder(l, keyspace.ReplicaJobsPrefix) }

func peersUnder(l *store.Listing, prefix string) map[string]peer {
	peers := map[string]peer{}
	for _, e := range l.Entries {
		if !strings.HasPrefix(e.Key, prefix) {
			continue
		}
		if p, ok := decodePeer(e.Value); ok {
			p.created = e.Created
			peers[p.Member] = p
		}
	}
	return peers
}

// hostsWith returns the sorted host names of the peers that announce job.
func hostsWith(peers map[string]peer, job string) (hosts []string) {
	for _, p := range peers {
		if p.has(job) {
			hosts = append(hosts, p.Host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

// refusals returns the reason passed to Scheduler.Refuse by each peer that announces job, by host.
func refusals(peers map[string]peer, job string) (reasons map[string]string) {
	for _, p := range peers {
		if p.Refused == "" || !p.has(job) {
			continue
		}
		if reasons == nil {
			reasons = map[string]string{}
		}
		reasons[p.Host] = max(reasons[p.Host], p.Refused) // max makes the choice among a host's peers deterministic
	}
	return reasons
}

// headerKey is the key that serializes all schedulers' changes to the set of jobs. Its value has the type header.
const headerKey = keyspace.DataPrefix + keyspace.JobNames
