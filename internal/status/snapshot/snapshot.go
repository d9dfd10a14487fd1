// Package snapshot combines a store's elections, jobs, outages and groups into one entry per name. "tenure status", the status page,
// /v1/elections and the metrics all render the same snapshot, so they agree with each other. The package also defines the JSON types that
// the command and the HTTP routes share.
//
// A snapshot takes several requests, and the store may change between them. These rules resolve any contradictions:
//
//   - An election that has a member or is paused is not in an outage, and jobs and groups never have an election outage.
//   - A job or a paused election is not failing. A group whose election is failing is at least degraded.
//   - A group's entry replaces its members' elections.
//   - A shard's unstopped work belongs to its group's entry.
package snapshot

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/internal/format/readiness"
	"github.com/tenure-go/tenure/internal/format/unstopped"
	"github.com/tenure-go/tenure/internal/status/electionhealth"
	"github.com/tenure-go/tenure/internal/status/prefetch"
	"github.com/tenure-go/tenure/internal/status/shardhealth"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// Parts selects what a snapshot reads, so that a caller pays only for what it shows.
type Parts uint8

// The parts of a snapshot.
const (
	Elections Parts = 1 << iota
	Jobs
	Outages
	Groups
	Unstopped
	Drains
	Failing // requires Outages, and needs no extra request

	All = Elections | Jobs | Outages | Groups | Unstopped | Drains | Failing
)

// Snapshot is the state of a store.
type Snapshot struct {
	Entries []Entry // sorted by name, in natural order (2 before 10)
	Drains  []Drain // sorted by name; includes members and hosts that are not running
	// Incomplete, if not nil, explains why jobs, outages, groups, drains or unstopped work may be missing or stale.
	Incomplete error
	// Wait is the longest delay after a failover or data loss, or nil if there is none.
	Wait *failover.Delay
}

// Entry is the state of one election, job or group.
type Entry struct {
	tenure.Status      // only Election is set unless Present is true
	Present       bool // the election has a leader or a candidate, or is paused

	PausedSince time.Time // zero if unknown; see SetPauseTimes

	Members map[string]readiness.Member // keyed by each candidate's session; see SetMembers

	Standbys *int // nil if unknown; see SetStandbys

	Job     *once.Job // Read omits Runs; a Cache keeps those that Cache.Keep selects
	Summary Summary   // summary of Job; set only by a Cache
	Failing *electionhealth.Failing
	Outage  *electionhealth.Outage
	Stopped time.Time          // when the last term ended, if that was clean and recent and no member is left; set only by a Cache
	Group   *shardhealth.Group // set if this election picks the member that assigns a group's shards

	Drains    []Drain          // drains that apply to its candidates, or to its job's hosts
	Unstopped []unstopped.Work // oldest first
	Wait      *failover.Delay  // nil unless the entry is delayed after a failover or data loss
}

// Read takes a snapshot of the given parts of a store. The returned error covers only the Elections part; errors in other parts are in
// Snapshot.Incomplete. If the error matches tenure.ErrCorrupt, everything that could be read is returned too.
func Read(ctx context.Context, st store.Store, parts Parts) (Snapshot, error) {
	ctx, waits := failover.Notice(ctx, st)
	r := results{withFailing: parts&Failing != 0}
	var err error
	if parts&Elections != 0 {
		r.elections, err = tenure.Survey(ctx, st)
		if !Readable(err) {
			return Snapshot{}, err
		}
	}
	// Save round trips by fetching the other parts along with the first request for jobs. Later requests depend on its result, so they
	// cannot be merged.
	needs := prefetch.Needs(st, func(st store.Store) { new(results).readDetails(ctx, st, parts&^Jobs) })
	r.readDetails(ctx, prefetch.With(st, needs), parts)
	return r.merge().withWaits(waits()), err
}

// readDetails reads all parts except Elections. Elections are read separately, so that they can be shown even if reading the jobs takes too
// long.
func (r *results) readDetails(ctx context.Context, st store.Store, parts Parts) {
	if parts&Jobs != 0 {
		r.jobs, r.jobsErr = ListJobs(ctx, st, nil)
	}
	if parts&Outages != 0 {
		r.outages, r.outagesErr = electionhealth.Find(ctx, st)
	}
	if parts&Groups != 0 {
		r.groups, r.groupsErr = shardhealth.All(ctx, st)
	}
	if parts&Unstopped != 0 {
		r.unstopped, r.unstoppedErr = unstopped.Read(ctx, st)
	}
	if parts&Drains != 0 {
		r.drains, r.drainsErr = ReadDrains(ctx, st)
	}
}

// Complete returns the entry for one election, given the status that the caller has already read. On error, the entry may be missing its
// group, job, outage, drains or unstopped work. Its Drains include those that apply to no running member.
func Complete(ctx context.Context, st store.Store, s tenure.Status) (Entry, error) {
	ctx, waits := failover.Notice(ctx, st)
	needs := prefetch.Needs(st, func(st store.Store) { _, _ = complete(ctx, st, s) }) // a dry run, to collect the queries
	e, err := complete(ctx, prefetch.With(st, needs), s)
	e.setWait(waits())
	return e, err
}

func complete(ctx context.Context, st store.Store, s tenure.Status) (Entry, error) {
	e, err := identify(ctx, st, s)
	if !Readable(err) && !errors.Is(err, store.ErrDenied) {
		return e, err
	}
	all, unread := unstopped.Read(ctx, st)
	e.Unstopped = unstopped.Of(all, s.Election)
	if e.Group != nil {
		e.Unstopped = unstopped.OfGroup(all, s.Election)
	}
	err = errors.Join(err, unread, e.completeDrains(ctx, st))
	return e, err
}

// identify finds out whether an election is a group or a job, and whether it is in an outage or failing.
func identify(ctx context.Context, st store.Store, s tenure.Status) (Entry, error) {
	e := Entry{Status: s, Present: s.Leader != nil || s.Vacancy != nil || s.Paused != nil || len(s.Candidates) > 0}
	var err error
	e.Group, err = shardhealth.Read(ctx, st, s.Election)
	if e.Group == nil && err == nil {
		e.Job, err = ReadJob(ctx, st, s.Election)
	}
	if err != nil || !e.mayBeFailing() {
		return e, err
	}
	found, err := electionhealth.FindOne(ctx, st, s.Election)
	if errors.Is(err, tenure.ErrCorrupt) {
		err = nil // "tenure history" reports the corrupt record
	}
	e.setFinding(found)
	return e, err
}

// ReadJob returns the job with the election's name, or nil if there is none. If the error matches tenure.ErrCorrupt, the job is returned
// too.
func ReadJob(ctx context.Context, st store.Store, election string) (*once.Job, error) {
	j, err := once.ReadJob(ctx, st, election)
	switch {
	case errors.Is(err, once.ErrNoJob):
		return nil, nil
	case err != nil && j.Err == nil:
		return nil, err
	}
	return &j, err
}

// Readable reports whether a read's result is usable: err is nil, or only says that some records are corrupt.
func Readable(err error) bool { return err == nil || errors.Is(err, tenure.ErrCorrupt) }

// results holds the result and error of reading each part of a snapshot.
type results struct {
	elections []tenure.Status
	jobs      []once.Job
	summaries map[string]Summary // keyed by job name
	outages   []electionhealth.Finding
	groups    []shardhealth.Group
	unstopped []unstopped.Work
	drains    []Drain

	withFailing bool // the caller asked for the Failing part

	jobsErr, outagesErr, groupsErr, unstoppedErr, drainsErr error
}

// merge combines the results into a Snapshot, following the rules in the package comment.
func (r *results) merge() Snapshot {
	byName := make(map[string]*Entry, len(r.elections))
	entry := func(election string) *Entry {
		if byName[election] == nil {
			byName[election] = &Entry{Election: election}
		}
		return byName[election]
	}
	for _, s := range r.elections {
		byName[s.Election] = &Entry{Status: s, Present: true}
	}
	for i, j := range r.jobs {
		e := entry(j.Name)
		e.Job, e.Summary = &r.jobs[i], r.summaries[j.Name]
	}
	for i, g := range r.groups {
		entry(g.Group).Group = &r.groups[i]
	}
	for _, f := range r.outages {
		if f.Outage != nil || r.withFailing {
			entry(f.Election).setFinding(f)
		}
	}
	for _, w := range r.unstopped {
		e := byName[w.Group()]
		if own := byName[w.Election]; e == nil || e.Group == nil || own != nil && own.Job != nil {
			e = entry(w.Election)
		}
		e.Unstopped = append(e.Unstopped, w)
	}
	s := Snapshot{Drains: withJobs(r.drains, r.jobs), Incomplete: errors.Join(r.jobsErr, r.outagesErr, r.groupsErr, r.unstoppedErr, r.drainsErr)}
	for _, election := range slices.SortedFunc(maps.Keys(byName), name.Compare) {
		if e := byName[election]; e.Group != nil || e.Job != nil || !shardhealth.IsPart(election, r.groups) {
			e.setDrains(s.Drains)
			s.Entries = append(s.Entries, *e)
		}
	}
	return s
}

// setFinding copies f's outage and failing state into e, unless they contradict what else is known about e.
func (e *Entry) setFinding(f electionhealth.Finding) {
	if e.mayBeOutage() {
		e.Outage, e.Stopped = f.Outage, f.Stopped
	}
	if e.mayBeFailing() {
		e.Failing = f.Failing
	}
	if e.Failing != nil && e.Group != nil {
		e.Group = e.Group.WithFailingMembers()
	}
}

func (e *Entry) mayBeFailing() bool { return e.Paused == nil && e.Job == nil }

// mayBeOutage reports whether an outage is consistent with the rest of the entry.
func (e *Entry) mayBeOutage() bool {
	members := e.Leader != nil || slices.ContainsFunc(e.Candidates, func(c tenure.Candidate) bool { return c.State != string(keyspace.Withdrawn) })
	return !members && e.Group == nil && e.mayBeFailing()
}
