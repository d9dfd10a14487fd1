package once

import (
	"cmp"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
)

// A host can be alive and unable to do a job, for example with a full disk. So each try goes first to the hosts on which the job has
// not failed, and then to the one on which it has failed longest ago. A job that fails everywhere rotates. failures.order decides that.
//
// Invariants:
//   - The order only delays a campaign. It adds no try, and the election still decides who runs.
//   - A host without a failure never waits because of one.
//   - A host waits only for hosts that have announced themselves: see scheduler_failures.go and do_standby.go.

// takeoverDelay is how long a host leaves a free seat to each host that comes before it, and maxRank is the most hosts for which it waits.
const takeoverDelay, maxRank = 2 * time.Second, 3

// failure is a try that has failed or was lost.
type failure struct {
	Host  string       `json:"host"`
	Token tenure.Token `json:"token"`         // of the record that has the try
	Index int          `json:"try,omitempty"` // among the tries in that record

	// Only a scheduler uses these.
	member string
	began  time.Time
	key    string // of the record; empty if the store has deleted it
}

func (f failure) compare(other failure) int {
	return cmp.Or(cmp.Compare(f.Token, other.Token), cmp.Compare(f.Index, other.Index))
}

// failures has the last failure of each member, the oldest first.
type failures []failure

// failures returns those of the run and of its earlier tries.
func (r Record) failures() (all failures) {
	for _, s := range r.starts() {
		all = append(all, failure{Host: s.Host, Token: r.Token, Index: len(all), member: s.Member, began: s.Began})
	}
	if r.isUnsuccessful() {
		all = append(all, failure{Host: r.hostName(), Token: r.Token, Index: len(all), member: r.Member, began: r.Began})
	}
	return all
}

// with returns a list that also has f, unless its member has a later failure.
func (all failures) with(f failure) failures {
	sameMember := func(old failure) bool { return old.Host == f.Host && old.member == f.member }
	if i := slices.IndexFunc(all, sameMember); i >= 0 && all[i].compare(f) >= 0 {
		return all
	}
	all = append(slices.DeleteFunc(slices.Clone(all), sameMember), f)
	slices.SortFunc(all, failure.compare)
	return all
}

// contender could run a job. A call of Do goes by its host alone.
type contender struct{ host, member string }

// order is negative if a gets a try before b, positive if it gets one after b, and 0 if the failures do not decide.
func (all failures) order(a, b contender) int {
	aHost, aMember := all.recency(a)
	bHost, bMember := all.recency(b)
	return cmp.Or(aHost-bHost, aMember-bMember)
}

// recency returns the places of the last failures of a host and of a member. A later failure has a higher place, and none has 0.
func (all failures) recency(c contender) (ofHost, ofMember int) {
	for i, f := range all {
		if f.Host == c.host {
			ofHost = i + 1
		}
		if f.Host == c.host && f.member == c.member {
			ofMember = i + 1
		}
	}
	return ofHost, ofMember
}
