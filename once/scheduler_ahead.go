package once

import (
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// A scheduler knows its times in advance, so it reads each job a moment earlier. That read serves as the call's first poll, as the first
// read of the election, and as the leader's read (call_ahead.go). Only two commits then remain between the time and the run.
//
// Invariants:
//
//   - Nothing is written before the scheduled time.
//   - A job is read ahead at most once for each time, and only by the replica that ranks first for it.
//   - A read is dropped if it shows a record, a leader, a candidate or an order. The call then polls as usual.

const (
	// aheadTime is how long before its time a job is read, at most. The dispatcher wakes once per clockCheck.
	aheadTime = 3 * clockCheck
	// aheadLife is the age at which a read ahead is dropped, for example because the host was suspended.
	aheadLife = 2 * aheadTime
)

// jobAhead is a read of a job for one scheduled time.
type jobAhead struct {
	memberapi.Read
	at time.Time
}

// readAhead starts reading the jobs that are almost due.
func (dp *dispatcher) readAhead(now time.Time) {
	var due []progress
	var entries []*entry
	for job, e := range dp.entries {
		left := e.next.Sub(now)
		if left <= 0 || left > min(aheadTime, e.next.Sub(e.last)/2) || e.readFor.Equal(e.next) {
			continue
		}
		if _, running := dp.runs.Load(job); running {
			continue
		}
		e.readFor = e.next
		if c, err := dp.newCall(job, dp.taskTable.tasks[job]); err == nil && dp.mayReadAhead(job) { // the call for the time reports the error
			c.mayBegin, c.planned = dp.mayBegin, scheduledPlace(job, e.next)
			due, entries = append(due, newProgress(c)), append(entries, e)
		}
	}
	if len(due) == 0 {
		return
	}
	r, orders := dp.replica, &dp.taskTable.recordOrders
	r.calls.Go(func() {
		size := batchSizesOf(r.st).turns * 3 / 4 // these reads have more keys than a leader's
		for i := 0; i < len(due); i += size {
			end := min(i+size, len(due))
			if r.opts.Clock().Before(due[i].at) && r.readJobs(due[i:end], entries[i:end], orders, len(due) == 1) != nil {
				return // the calls will poll, and report the error
			}
		}
	})
}

// mayReadAhead reports whether this replica is likely to campaign for the job as soon as it is due. It does not know who is drained.
func (r *replica) mayReadAhead(job string) bool {
	return r.knownLedger(job) == nil && len(r.versionsOf(job)) == 0 && r.rank(job, r.fleet.replicasWith(job)) == 0
}

// readJobs reads jobs in one request, and leaves each result in the job's entry. It reads all of a job's records only if no other job is
// due: with few records, the commits of the other jobs would void the read, and with many, it would be costly to check. Nor does it read them
// if the last read was dropped, because a pause or a drain usually covers many times.
func (r *replica) readJobs(jobs []progress, entries []*entry, orders *recordOrders, alone bool) error {
	queries := make([]store.Query, len(jobs))
	for i := range jobs {
		p := &jobs[i]
		q := store.Keys(p.stateKeys()...)
		if order := orders.peek(p.job); order != nil || alone && !entries[i].blocked.Load() {
			q = p.turnQuery(order)
		}
		queries[i] = p.aheadQuery(q)
	}
	sent := time.Now()
	listings, err := r.listTogether(r.stop, queries)
	if err != nil {
		return err
	}
	r.poller.lastRead.Store(int64(time.Since(sent)))
	r.poller.storeUptime.note(nil)
	for i, q := range queries {
		p, read := &jobs[i], memberapi.Read{Query: q, Listing: protocol.SubListing(&listings[i], q), Sent: sent}
		obstacles := append(p.drainKeys(), p.key(), keyspace.GroupKey(p.job))
		blocked := slices.ContainsFunc(obstacles, func(key string) bool { return read.Listing.Entry(key) != nil })
		blocked = blocked || read.EmptyAt(p.job, r.opts.Member.ID) == 0
		entries[i].blocked.Store(blocked)
		if !blocked {
			entries[i].ahead.Store(&jobAhead{read, p.at})
		}
	}
	return nil
}

// takeAhead returns the read that was made for the trigger's time, or nil.
func (dp *dispatcher) takeAhead(d trigger) *memberapi.Read {
	a := dp.entries[d.job].ahead.Swap(nil)
	if a == nil || !a.at.Equal(d.at) || d.state != triggerWanted || time.Now().Round(0).Sub(a.Sent).Abs() > aheadLife || !dp.mayReadAhead(d.job) {
		return nil
	}
	return &a.Read
}
