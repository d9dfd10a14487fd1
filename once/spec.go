package once

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/store"
)

// spec is the schedule that is recorded with a job. It is for readers, and never decides who runs.
//
// A host that has other times replaces the spec, and warns. So a change on all hosts causes one warning, while hosts
// that keep disagreeing replace each other's spec, and keep warning. A host that agrees writes nothing.
type spec struct {
	Format int    `json:"v"`
	Text   string `json:"schedule,omitempty"`
	Zone   string `json:"zone,omitempty"`
	Host   string `json:"host,omitempty"`
	// Since is when the schedule was recorded. Only later times can be missed.
	Since time.Time `json:"since"`
	// Times stands in for a schedule that readers cannot compute: the last times that hosts were called for, and the next one.
	Times times `json:"times,omitempty"`
	// Missed has the missed times of earlier schedules.
	Missed []time.Time `json:"missed,omitempty"`
	// Trimmed is the latest time whose record a small store has deleted to make room. Package capacity writes it.
	Trimmed time.Time `json:"trimmed,omitzero"`
	missMarks
}

// maxNoted is the most times in each list of a spec.
const maxNoted = 10

// times is a schedule that consists of a sorted list.
type times []time.Time

// Next implements Schedule.
func (s times) Next(t time.Time) time.Time {
	if i := slices.IndexFunc(s, t.Before); i >= 0 {
		return s[i]
	}
	return time.Time{}
}

// errNewerSpec: hosts leave such a spec alone.
var errNewerSpec = errors.New("a newer version has written it; upgrade")

func decodeSpec(value []byte) (spec, error) {
	var p spec
	switch err := json.Unmarshal(value, &p); {
	case p.Format > format:
		return spec{}, errNewerSpec
	case err != nil:
		return spec{}, err
	case p.Format != format:
		return spec{}, fmt.Errorf("it has format %d", p.Format)
	}
	slices.SortFunc(p.Times, time.Time.Compare)
	return p, nil
}

// hasTimeList reports whether the spec has a list of times in place of a text that readers can parse.
func (p spec) hasTimeList() bool { return p.Text == "" || p.Zone == unnamed }

// schedule returns the times of the spec.
func (p spec) schedule() (Schedule, error) {
	if p.hasTimeList() {
		return p.Times, nil
	}
	zone, err := loadZone(p.Zone)
	if err != nil {
		return nil, err
	}
	s, err := parse(p.Text, zone)
	if err != nil {
		return nil, err
	}
	return s, nil
}

// agrees reports whether s has the times of the spec, as far as this host can tell.
func (p spec) agrees(s Schedule, now time.Time) bool {
	if p.hasTimeList() {
		return !slices.ContainsFunc(p.Times, func(t time.Time) bool { return !hasTime(s, t.In(now.Location())) })
	}
	if text, zone := Describe(s); text == p.Text && zone == p.Zone {
		return true
	}
	recorded, err := p.schedule()
	return err == nil && sameTimes(recorded, s, now)
}

// hasTime reports whether t is a time of s.
func hasTime(s Schedule, t time.Time) bool { return s.Next(t.Add(-time.Nanosecond)).Equal(t) }

// String describes the schedule in a warning.
func (p spec) String() string {
	switch {
	case !p.hasTimeList():
		return fmt.Sprintf("the schedule %q in the time zone %q", p.Text, p.Zone)
	case len(p.Times) == 0:
		return "a schedule without times"
	case p.Text == "":
		return "a schedule with the time " + stamp(p.Times[len(p.Times)-1])
	}
	return fmt.Sprintf("the schedule %q in an unnamed time zone, with the time %s", p.Text, stamp(p.Times[len(p.Times)-1]))
}

// newSpec describes s as of now.
func newSpec(s Schedule, host string, now time.Time) spec {
	p := spec{Format: format, Host: shorten(host), Since: now.UTC().Truncate(time.Millisecond)}
	p.Text, p.Zone = Describe(s)
	if p.hasTimeList() {
		at, next, _ := timeOfStart(s, now) // the caller reports an invalid schedule
		p.Times = slices.DeleteFunc(times{at.UTC(), next.UTC()}, time.Time.IsZero)
	}
	return p
}

// register records the schedule of a job, unless the store has it. known is the entry of specKey as read, or nil.
// disagreement is not nil if another schedule was recorded. The job runs whatever the results are.
func register(ctx context.Context, st store.Store, job string, s Schedule, host string, now time.Time, known *store.Entry) (disagreement, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	key := keyspace.JobSpecKey(job)
	for range 3 { // other hosts start in the same moment
		var value []byte
		if value, disagreement, err = nextSpec(ctx, st, job, s, host, now, known); err != nil || value == nil {
			break
		}
		tx := compareAndSwap(key, known, value)
		var res store.Result
		if res, err = tenure.Data(st).Commit(ctx, tx); errors.Is(err, store.ErrConflict) {
			continue
		}
		if err != nil || res.Committed {
			break
		}
		known = res.Entry(key)
	}
	if err != nil {
		err = fmt.Errorf("the schedule is not recorded, so missed times may not show: %w", err)
	}
	return disagreement, err
}

// nextSpec returns the value that replaces known, or nil if known stays.
func nextSpec(ctx context.Context, st store.Store, job string, s Schedule, host string, now time.Time, known *store.Entry) (value []byte, disagreement, err error) {
	p := newSpec(s, host, now)
	if known == nil {
		value, err = json.Marshal(p)
		return value, nil, err
	}
	old, unreadable := decodeSpec(known.Value)
	p.missMarks = old.missMarks
	switch {
	case errors.Is(unreadable, errNewerSpec):
		return nil, nil, nil
	case unreadable != nil:
	case !old.agrees(s, now):
		disagreement = fmt.Errorf("this host has %v, but host %q has recorded %v; the job can run twice or be skipped "+
			"until all hosts have the same; after a change on all hosts, this warning does not return", p, old.Host, old)
		p.Missed, err = missedBefore(ctx, st, job, s, now)
		if err != nil {
			return nil, disagreement, err
		}
	case !old.hasTimeList():
		return nil, nil, nil
	case p.hasTimeList():
		// Drop the times after those of this host. Otherwise a clock that was once ahead would fill the list.
		noted := slices.Clone(old.Times)
		earlier := slices.DeleteFunc(old.Times, func(t time.Time) bool { return len(p.Times) > 0 && !t.Before(p.Times[0]) })
		merged := last(append(earlier, p.Times...), maxNoted)
		if slices.EqualFunc(merged, noted, time.Time.Equal) {
			return nil, nil, nil
		}
		old.Times = merged
		p = old
	default: // this host has a text for the schedule, which replaces the list of times
		p.Missed, _ = missedBefore(ctx, st, job, s, now) // record the text even if the missed times cannot be read
	}
	if value, err = json.Marshal(p); bytes.Equal(value, known.Value) {
		return nil, disagreement, nil
	}
	return value, disagreement, err
}

// missedBefore returns the missed times that remain when s replaces the recorded schedule. Nobody knows when the hosts
// were changed, except that it was after the last run. So a later time counts only if both schedules have it.
func missedBefore(ctx context.Context, st store.Store, job string, s Schedule, now time.Time) ([]time.Time, error) {
	found, err := readJobs(ctx, st, job)
	if err != nil || found[job] == nil {
		return nil, err
	}
	j := found[job].job(now)
	present, _, _ := timeOfStart(s, now) // its run may have begun by now
	var lastRun time.Time
	for _, r := range j.Runs {
		if !r.ByHand && r.At.Before(now) && !r.At.Equal(present) {
			lastRun = r.At
		}
	}
	return last(slices.DeleteFunc(j.Missed, func(t time.Time) bool {
		certain := t.Before(lastRun) || slices.ContainsFunc(found[job].spec.Missed, t.Equal)
		return !certain && (t.Equal(present) || !hasTime(s, t.In(now.Location())))
	}), maxNoted), nil
}

// last returns the last n elements of s.
func last[S ~[]E, E any](s S, n int) S { return s[max(len(s)-n, 0):] }
