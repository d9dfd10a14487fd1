package electionhealth

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/store"
)

const (
	requestTimeout = 10 * time.Second
	// jobsAtOnce is how many elections one request checks for job records. Each needs three ranges, and etcd allows 128.
	jobsAtOnce = 40
)

// Recent is how long after its last term an election that has stopped cleanly is still worth showing.
const Recent = time.Hour

// Finding is an election that is in an outage, is failing, or has stopped recently.
type Finding struct {
	Election string
	Outage   *Outage
	Failing  *Failing
	Stopped  time.Time // when its last term ended; set only by FindWithStopped
}

// Find returns a store's findings, sorted by election name. It makes one request, plus one for every 40 elections that look unhealthy. If
// the error matches ErrCorrupt, the findings that could be read are returned too.
func Find(ctx context.Context, st store.Store) ([]Finding, error) {
	found, err := FindWithStopped(ctx, st)
	return slices.DeleteFunc(found, Finding.isStopped), err
}

// FindWithStopped is like Find, but also returns the elections without members whose last term ended cleanly within [Recent]. These may
// be jobs or groups: every job is such an election between its runs, so ruling them out would cost many requests.
func FindWithStopped(ctx context.Context, st store.Store) ([]Finding, error) {
	return find(ctx, st, store.Prefix(keyspace.LeadersPrefix, keyspace.CandidatesPrefix, keyspace.PausePrefix, keyspace.HistoryPrefix))
}

func (f Finding) isStopped() bool { return !f.Stopped.IsZero() }

// FindOne is like Find, but checks a single election. It returns the zero Finding if the election is healthy.
func FindOne(ctx context.Context, st store.Store, election string) (Finding, error) {
	found, err := find(ctx, st, store.Query{
		Keys:     []string{keyspace.SeatKey(election), keyspace.PauseKey(election), keyspace.HistoryKey(election)},
		Prefixes: []string{keyspace.CandidatesOf(election)},
	})
	if len(found) == 0 || found[0].isStopped() {
		return Finding{}, err
	}
	return found[0], err
}

// Read is like Find, but returns only the outages.
func Read(ctx context.Context, st store.Store) ([]Outage, error) {
	found, err := Find(ctx, st)
	var outages []Outage
	for _, f := range found {
		if f.Outage != nil {
			outages = append(outages, *f.Outage)
		}
	}
	return outages, err
}

func find(ctx context.Context, st store.Store, q store.Query) ([]Finding, error) {
	entries, err := list(ctx, st, q)
	if err != nil {
		return nil, err
	}
	all, corrupt := statesOf(entries)
	var found []Finding
	var suspects []string
	for election, s := range all {
		f := Finding{Election: election, Failing: s.failing(time.Now())}
		if Is(s.Facts) {
			f.Outage = &Outage{election, *s.Last}
		}
		if f.Outage != nil || f.Failing != nil {
			found, suspects = append(found, f), append(suspects, election)
		} else if !s.Members && s.Last != nil && time.Since(s.Last.To) < Recent {
			found = append(found, Finding{Election: election, Stopped: s.Last.To})
		}
	}
	kinds, err := Kinds(ctx, st, suspects)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(found, func(a, b Finding) int { return name.Compare(a.Election, b.Election) })
	for i, f := range found {
		switch kinds[f.Election] {
		case Group:
			found[i].Outage = nil // package shardhealth detects group outages
		case Job, GroupMember:
			found[i] = Finding{}
		}
	}
	return slices.DeleteFunc(found, func(f Finding) bool { return f.Outage == nil && f.Failing == nil && !f.isStopped() }), corrupt
}

// Kind says what an election is for.
type Kind int

// The kinds of elections.
const (
	Plain Kind = iota
	Job
	Group       // elects the member that assigns a group's shards
	GroupMember // represents one member of a group; a store may have histories of these
)

// Kinds returns the kind of each election. It makes one request for every 40 names.
func Kinds(ctx context.Context, st store.Store, names []string) (map[string]Kind, error) {
	var owners []string
	for _, election := range names {
		owners = append(owners, election, groupOf(election))
	}
	slices.Sort(owners)
	kinds, err := storedKinds(ctx, st, slices.Compact(owners))
	for _, election := range names {
		if kinds[election] == Plain && kinds[groupOf(election)] == Group {
			kinds[election] = GroupMember
		}
	}
	return kinds, err
}

// groupOf returns the group's name if election is a group member's election. Otherwise it returns election.
func groupOf(election string) string {
	group, _, _ := strings.Cut(election, keyspace.GroupMembers(""))
	return group
}

// storedKinds returns the kind of each name that has a job's or a group's keys in the store.
func storedKinds(ctx context.Context, st store.Store, names []string) (map[string]Kind, error) {
	found := map[string]Kind{}
	for some := range slices.Chunk(names, jobsAtOnce) {
		var prefixes []string
		for _, election := range some {
			prefixes = append(prefixes, jobKeys(election)...)
		}
		entries, err := list(ctx, st, store.Prefix(prefixes...))
		if err != nil {
			return nil, err
		}
		for _, election := range some {
			has := func(q store.Query) bool {
				return slices.ContainsFunc(entries, func(e store.Entry) bool { return q.Selects(e.Key) })
			}
			switch {
			case has(store.Keys(keyspace.GroupKey(election))):
				found[election] = Group
			case has(store.Prefix(jobKeys(election)...)):
				found[election] = Job
			}
		}
	}
	return found, nil
}

// jobKeys returns the prefixes under which package once stores a job, and the key that marks a group with that name.
func jobKeys(job string) []string {
	segment := keyspace.Escape(job) + "/"
	return []string{keyspace.DataPrefix + keyspace.JobRuns + segment, keyspace.DataPrefix + keyspace.JobNotes + segment, keyspace.GroupKey(job)}
}

// state is what an election's own keys say about it. They don't say whether it is a job, so Facts.Job is not set.
type state struct {
	Facts
	leader     keyspace.Token // the leader's token; 0 if there is no leader
	waiting    bool           // some candidate is waiting in the queue
	ineligible bool           // some candidate is not eligible to lead
	terms      []history.Term // empty if the election is paused
}

// statesOf returns the state of each election. A corrupt history is an error only if it could be hiding an outage.
func statesOf(entries []store.Entry) (map[string]*state, error) {
	all := map[string]*state{}
	of := func(key, prefix string) (string, *state) {
		segment, _, _ := strings.Cut(strings.TrimPrefix(key, prefix), "/")
		election := keyspace.Unescape(segment)
		if all[election] == nil {
			all[election] = &state{}
		}
		return election, all[election]
	}
	var histories []store.Entry
	for _, e := range entries {
		switch {
		case strings.HasPrefix(e.Key, keyspace.HistoryPrefix):
			histories = append(histories, e)
		case strings.HasPrefix(e.Key, keyspace.PausePrefix):
			_, s := of(e.Key, keyspace.PausePrefix)
			s.Paused = true
		case strings.HasPrefix(e.Key, keyspace.LeadersPrefix):
			if _, s := of(e.Key, keyspace.LeadersPrefix); e.Lease != store.NoLease {
				s.Members, s.leader = true, e.Modified
			}
		default:
			c, err := keyspace.DecodeCandidate(e.Value)
			_, s := of(e.Key, keyspace.CandidatesPrefix)
			s.Members = s.Members || err != nil || c.State != keyspace.Withdrawn
			s.waiting = s.waiting || c.State == keyspace.Waiting
			s.ineligible = s.ineligible || c.State == keyspace.Ineligible
		}
	}
	var errs []error
	for _, e := range histories {
		election, s := of(e.Key, keyspace.HistoryPrefix)
		if s.Paused {
			continue
		}
		r, err := history.Decode(e.Value)
		if err != nil && !s.Members {
			errs = append(errs, fmt.Errorf("read history of %q: %w", election, err))
		} else if n := len(r.Terms); n > 0 {
			s.terms, s.Last = r.Terms, &r.Terms[n-1]
		}
	}
	return all, errors.Join(errs...)
}

func list(ctx context.Context, st store.Store, q store.Query) ([]store.Entry, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	l, err := st.List(ctx, q)
	if err != nil {
		return nil, fmt.Errorf("look for outages: %w", err)
	}
	return l.Entries, nil
}
