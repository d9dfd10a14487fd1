package overview

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/internal/format/cut"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/internal/format/unstopped"
	"github.com/tenure-go/tenure/internal/status/electionhealth"
	"github.com/tenure-go/tenure/internal/status/shardhealth"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/store"
)

const (
	// detailsTime limits how long one Read spends reading histories and cluster nodes (the "details"). With hundreds of elections, the
	// first document is missing some details, and later ones fill them in.
	detailsTime = 200 * time.Millisecond
	// An election's history and nodes are read after each change. The read is repeated with a backoff that starts at firstPause, until the
	// members have recorded the change. After that it happens only every longPause, or longPauseNodes for a cluster. Polling cannot stop
	// altogether: a member that was cut off records the end of its term minutes later, and nodes can change while the election doesn't.
	firstPause     = time.Second
	longPause      = time.Minute
	longPauseNodes = 4 * time.Second
	// leastApart is the minimum average interval between those periodic reads, across all elections.
	leastApart = time.Second
	// keepGone is how long an election stays in the document after its last member has left. An election in an outage stays until the
	// outage is cleared.
	keepGone = electionhealth.Recent
	// seenBetween limits the gap between two reads for dating a change. If the reads are at most this far apart, the second read's time is
	// shown as the time of the change.
	seenBetween = 5 * time.Second
	maxTrouble  = 1 << 10
)

// Reader builds Documents from a store. One Read makes the requests of a snapshot.Cache, one or two more for each election that has
// changed, and on average one periodic read. A Reader is not safe for concurrent use.
type Reader struct {
	from  string
	open  func() (store.Store, error)
	known map[string]*election
	last  time.Time // when the elections were last read
	cache snapshot.Cache
}

// election is what the Reader knows about an election.
type election struct {
	status  tenure.Status
	since   time.Time // when the Reader first saw the current leader, or the lack of one
	sure    bool      // the Reader saw the change happen, so the field since is accurate
	gone    time.Time // when the Reader saw that no member was left
	outage  bool
	failing *electionhealth.Failing
	// lastSeen is the highest token that the Reader has seen for a current leader, and lastRecorded the highest token in the history.
	lastSeen, lastRecorded tenure.Token

	terms   []tenure.PastTerm
	nodes   []cluster.Info
	trouble string
	due     time.Time // when to read terms and nodes again
	pause   time.Duration
}

// NewReader returns a Reader for a store. The argument "from" names the process that serves the page.
func NewReader(from string, open func() (store.Store, error)) *Reader {
	return &Reader{from: from, open: open, known: map[string]*election{}, cache: snapshot.Cache{Jobs: snapshot.NewJobReader(), Keep: shownRuns}}
}

// Jobs returns the Reader's JobReader, so that other routes can share its cache.
func (r *Reader) Jobs() *snapshot.JobReader { return r.cache.Jobs }

// Read returns the current document.
func (r *Reader) Read(ctx context.Context) (*Document, error) {
	st, err := r.open()
	if err != nil {
		return nil, err
	}
	s, err := r.cache.Read(ctx, st)
	if !snapshot.Readable(err) {
		return nil, err
	}
	var jobs []snapshot.Entry
	var sharded []shardhealth.Group
	var left []unstopped.Work
	elections := map[string]snapshot.Entry{}
	for _, e := range s.Entries {
		left = append(left, e.Unstopped...)
		if e.Group != nil {
			sharded = append(sharded, *e.Group)
		}
		if e.Job != nil {
			jobs = append(jobs, e)
			delete(r.known, e.Election)
		} else if e.Group == nil && (e.Present || e.Outage != nil || e.Failing != nil || isStopped(s, e)) {
			elections[e.Election] = e
		}
	}
	// An earlier snapshot may have seen a group's elections before it saw the group, and tracked them as ordinary elections.
	maps.DeleteFunc(r.known, func(election string, _ *election) bool { return shardhealth.IsPart(election, sharded) })
	r.track(elections, time.Now())
	r.readDetails(ctx, st)
	doc := &Document{From: r.from, Elections: make([]Election, 0, len(r.known)), Groups: renderGroups(sharded), Jobs: renderJobs(jobs), Unstopped: left}
	doc.Waits, doc.Drains = renderWaits(s), s.Drains
	if err := errors.Join(err, s.Incomplete); err != nil {
		doc.Trouble = troubleText(err)
	}
	for _, e := range r.known {
		doc.Elections = append(doc.Elections, e.render(termLimit(len(r.known))))
	}
	slices.SortFunc(doc.Elections, func(a, b Election) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), name.Compare(a.Name, b.Name))
	})
	return doc, nil
}

// isStopped reports whether e is an election that has stopped recently. While jobs or groups are missing from s, it could be one of those.
func isStopped(s snapshot.Snapshot, e snapshot.Entry) bool {
	return time.Since(e.Stopped) < keepGone && (snapshot.Readable(s.Incomplete) || errors.Is(s.Incomplete, store.ErrDenied))
}

// rank returns a sort key that puts the elections that may need attention first.
func rank(e Election) int {
	switch {
	case e.Outage:
		return -1
	case e.Failing != nil:
		return 0
	case e.Gone && !e.Unrecorded:
		return 2
	case e.Leader != nil:
		return 1
	}
	return 0
}

// track updates r.known from a snapshot's elections.
func (r *Reader) track(all map[string]snapshot.Entry, now time.Time) {
	seen := !r.last.IsZero() && now.Sub(r.last) <= seenBetween
	r.last = now
	for election, entry := range all {
		if entry.Present || r.known[election] == nil {
			r.trackOne(entry.Status, now, seen && entry.Present)
		}
	}
	for election, e := range r.known {
		entry := all[election]
		cleared := e.outage && entry.Outage == nil
		e.outage, e.failing = entry.Outage != nil, entry.Failing
		switch {
		case entry.Present:
		case !entry.Stopped.IsZero():
			if !e.gone.Equal(entry.Stopped) { // it may have run and stopped again while nobody looked
				r.trackOne(tenure.Status{Election: election}, now, false)
				e.gone, e.due = entry.Stopped, now
			}
		case e.gone.IsZero():
			r.trackOne(tenure.Status{Election: election}, now, seen)
			e.gone = now
		case cleared, !e.outage && now.Sub(e.gone) > keepGone:
			delete(r.known, election)
		}
	}
}

func (r *Reader) trackOne(s tenure.Status, now time.Time, seen bool) {
	e := r.known[s.Election]
	if e == nil {
		e = &election{since: now, sure: seen, due: now}
		r.known[s.Election] = e
	} else if snapshot.LeaderToken(e.status) != snapshot.LeaderToken(s) {
		e.since, e.sure = now, seen
	}
	if snapshot.LeaderToken(e.status) != snapshot.LeaderToken(s) || !slices.Equal(e.status.Candidates, s.Candidates) {
		e.due, e.pause = now, 0
	}
	e.status, e.gone, e.lastSeen = s, time.Time{}, max(e.lastSeen, snapshot.LeaderToken(s))
}

// readDetails reads the terms and nodes of the elections that are due, most overdue first, for about detailsTime at most.
func (r *Reader) readDetails(ctx context.Context, st store.Store) {
	began := time.Now()
	var due []*election
	clusters := 0
	for _, e := range r.known {
		if !e.due.After(began) {
			due = append(due, e)
		}
		if e.hasNodes() {
			clusters++
		}
	}
	slices.SortFunc(due, func(a, b *election) int {
		return cmp.Or(a.due.Compare(b.due), cmp.Compare(snapshot.LeaderToken(a.status), snapshot.LeaderToken(b.status)), cmp.Compare(a.status.Election, b.status.Election))
	})
	for _, e := range due {
		longest := max(longPause, time.Duration(len(r.known))*leastApart)
		if e.hasNodes() {
			longest = max(longPauseNodes, time.Duration(clusters)*leastApart)
		}
		e.readDetails(ctx, st, longest)
		if ctx.Err() != nil || time.Since(began) > detailsTime {
			return
		}
	}
}

// readDetails reads one election's terms and nodes, and schedules the next read. The argument longest limits the delay until that read.
func (e *election) readDetails(ctx context.Context, st store.Store, longest time.Duration) {
	election := e.status.Election
	terms, err := tenure.NewView(st, election).History(ctx)
	var nodes []cluster.Info
	if e.hasNodes() && snapshot.Readable(err) {
		var nodesErr error
		nodes, nodesErr = cluster.NewView(st, election).Nodes(ctx)
		err = errors.Join(err, nodesErr)
	}
	if !snapshot.Readable(err) { // if the store is unreachable, the next Read will report it
		e.due, e.pause = time.Now().Add(firstPause), 0
		return
	}
	e.terms, e.nodes, e.trouble = terms, nodes, ""
	for _, t := range terms {
		if !t.From.IsZero() {
			e.lastRecorded = max(e.lastRecorded, t.Token)
		}
	}
	if err != nil {
		e.trouble = troubleText(err)
	}
	e.pause = min(max(4*e.pause, firstPause), longest)
	if e.historyIsCurrent() {
		e.pause = longest
	}
	e.due = time.Now().Add(e.pause)
}

// historyIsCurrent reports whether the history has caught up with the last change: it includes the start of the current term, and the end
// of the previous one.
func (e *election) historyIsCurrent() bool {
	ended := e.terms
	if l := e.status.Leader; l != nil {
		n := len(ended) - 1
		if n < 0 || ended[n].Token != l.Token || ended[n].From.IsZero() {
			return false
		}
		ended = ended[:n]
		if n == 0 {
			return true
		}
	}
	return len(ended) > 0 && !endUnrecorded(ended[len(ended)-1])
}

// hasNodes reports whether the election belongs to a cluster. A node's member ID starts with the cluster's name and a slash.
func (e *election) hasNodes() bool {
	return len(e.nodes) > 0 || slices.ContainsFunc(e.status.Candidates, func(c tenure.Candidate) bool {
		return strings.HasPrefix(c.Member, e.status.Election+"/")
	})
}

// troubleText returns err's text, truncated to maxTrouble bytes, because err may join one error for each election.
func troubleText(err error) string { return cut.Ellipsis(err.Error(), maxTrouble) }
