package capacity

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/store"
)

// job holds the keys of one job. Package once defines the formats of their values.
type job struct {
	keyspace.Owner
	runs, byHand, outputs []string
	records               []record // decoded lazily; newest time first
}

func (j *job) add(k keyspace.Content, key string) {
	switch k {
	case keyspace.ContentRun:
		j.runs = append(j.runs, key)
	case keyspace.ContentHandRun:
		j.byHand = append(j.byHand, key)
	case keyspace.ContentOutput:
		if key == j.OlderRunsKey() {
			return
		}
		j.outputs = append(j.outputs, key)
	}
}

// record is a run's record, with its key.
type record struct {
	jobrecord.Value
	key       string
	at        time.Time
	scheduled bool // the run is for a scheduled time, not a manual run
	pinned    bool // never trimmed
	rank      int  // 1 for the newest record of its jobrecord.Kind, and so on; 0 if Ordinary
}

// decode decodes a job's run records, and marks those that must never be trimmed as pinned.
func (t *trimmer) decode(j *job) []record {
	var all []record
	for i, key := range slices.Concat(j.runs, j.byHand) {
		r := record{key: key, scheduled: i < len(j.runs), pinned: t.written[key]}
		_, stamp := keyspace.CutLast(key)
		var err error
		r.at, r.Value, err = jobrecord.Decode(stamp, t.Entries[key].Value)
		if err == nil {
			all = append(all, r)
		}
	}
	// Sort by token, which gives the true order of the runs even if clocks are wrong. This host's clock may be wrong too. So pin the two
	// scheduled runs with the highest tokens, in addition to the two with the latest times, which keepRuns keeps.
	slices.SortFunc(all, func(a, b record) int { return cmp.Or(cmp.Compare(b.Token, a.Token), b.at.Compare(a.at)) })
	succeeded, regular, kinds := false, 0, map[jobrecord.Kind]int{}
	for i := range all {
		r := &all[i]
		if kind := r.Kind(); kind != jobrecord.Ordinary {
			kinds[kind]++
			r.rank = kinds[kind]
		}
		if !r.ByHand {
			regular++
		}
		success := r.State == jobrecord.Done && r.CoveredBy == ""
		r.pinned = r.pinned || i == 0 || !r.ByHand && regular <= 2 || success && !succeeded
		succeeded = succeeded || success
	}
	slices.SortFunc(all, func(a, b record) int { return b.at.Compare(a.at) })
	return all
}

// keepRuns deletes all but a job's last n scheduled runs and last n manual runs. It also keeps failed, lost and repeated runs; the
// parameter notable says how many of each kind.
//
// Records in state Running are kept unless the parameter lost is true. Deleting them is safe because only the latest run can still be in
// progress, and its record is pinned.
func (t *trimmer) keepRuns(j *job, n, notable int, lost bool) {
	if len(j.runs) <= n && len(j.byHand) <= n {
		return
	}
	if j.records == nil {
		j.records = t.decode(j)
	}
	var trimmed time.Time
	seen := map[bool]int{}
	for _, r := range j.records {
		if r.at.After(t.Now) {
			continue
		}
		_, gone := t.changes[r.key]
		seen[r.scheduled]++
		if gone || seen[r.scheduled] <= n || r.pinned || r.rank > 0 && r.rank <= notable || r.State == jobrecord.Running && !lost {
			continue
		}
		t.set(r.key, nil)
		if r.scheduled && trimmed.IsZero() {
			trimmed = r.at
		}
		_, stamp := keyspace.CutLast(r.key)
		if r.State == jobrecord.Failed {
			t.dropOutput(j.OutputKey(stamp))
		}
	}
	if !trimmed.IsZero() {
		t.noteTrimmed(j.SpecKey(), trimmed)
	}
}

// dropNotable deletes the old failed, lost and repeated runs that trimmer.thin has kept. It goes job by job, for as long as more room is
// needed.
func (t *trimmer) dropNotable(needed func() bool) {
	for _, j := range slices.SortedFunc(maps.Values(t.jobs), func(a, b *job) int { return cmp.Compare(a.SpecKey(), b.SpecKey()) }) {
		if needed() {
			t.dropOutput(j.OlderRunsKey())
			t.keepRuns(j, 2, 0, false)
		}
	}
}

// dropDetails removes the summaries of earlier tries from a job's final records, and the reasons for missed times from its schedule.
func (t *trimmer) dropDetails(j *job) {
	t.dropField(j.SpecKey(), "gaps")
	for _, key := range slices.Concat(j.runs, j.byHand) {
		e, _ := t.entry(key)
		if !bytes.Contains(e.Value, []byte(`"earlier"`)) { // much faster than decoding
			continue
		}
		_, stamp := keyspace.CutLast(key)
		if _, v, err := jobrecord.Decode(stamp, e.Value); err == nil && v.State != jobrecord.Running && v.RetryAt.IsZero() {
			t.dropField(key, "earlier")
		}
	}
}

// dropField removes a field from the JSON value under key, unless the commit itself writes that key.
func (t *trimmer) dropField(key, name string) {
	e, _ := t.entry(key)
	var fields map[string]json.RawMessage
	if t.written[key] || json.Unmarshal(e.Value, &fields) != nil || string(fields["v"]) != "1" || fields[name] == nil {
		return
	}
	delete(fields, name)
	if value, err := json.Marshal(fields); err == nil {
		t.set(key, value)
	}
}

// noteTrimmed records that runs up to the given time were trimmed, so that they are not shown as missed. The note goes into the job's
// schedule, which is stored under key. A later time that is already recorded is kept, unless it is in the future. A job without a schedule
// needs no note.
func (t *trimmer) noteTrimmed(key string, at time.Time) {
	e, _ := t.entry(key)
	var fields map[string]json.RawMessage
	if json.Unmarshal(e.Value, &fields) != nil || string(fields["v"]) != "1" {
		return
	}
	var noted time.Time
	if json.Unmarshal(fields["trimmed"], &noted) == nil && !noted.Before(at) && !noted.After(t.Now) {
		return
	}
	fields["trimmed"], _ = json.Marshal(at) // cannot fail: the time was parsed from RFC 3339
	if value, err := json.Marshal(fields); err == nil {
		t.set(key, value)
	}
}

// isRetired reports whether a job is retired and has no run in progress.
func isRetired(entries map[string]store.Entry, o keyspace.Owner) bool {
	_, scheduled := entries[o.SpecKey()]
	_, led := entries[o.SeatKey()]
	var r jobrecord.Retirement
	return !scheduled && !led && json.Unmarshal(entries[o.SourceKey()].Value, &r) == nil && !r.Retired.IsZero()
}

// dropRetired deletes retired jobs, the oldest first, while more room is needed.
func (t *trimmer) dropRetired(needed func() bool) {
	var sources []string
	for o := range t.jobs {
		if !t.written[o.SourceKey()] && isRetired(t.Entries, o) {
			sources = append(sources, o.SourceKey())
		}
	}
	for _, key := range t.oldestFirst(sources) {
		if !needed() {
			return
		}
		_, o := keyspace.ContentOf(key, store.NoLease)
		j := t.jobs[o]
		for _, key := range slices.Concat(j.runs, j.byHand, j.outputs, []string{key, o.HistoryKey(), o.OlderRunsKey(), o.StandbyKey(), o.StopKey(), o.LedgerKey()}) {
			if !t.written[key] {
				t.set(key, nil)
			}
		}
	}
}
