package once

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/keyspace/jobrecord"
	"github.com/tenure-go/tenure/store"
)

// The last failed, lost and repeated runs of a job outlive any number of successes. The commit that deletes such a record copies it to
// keyspace.OlderRunsKey. It cannot stay in its place, because earlier releases would take the times after it for missed ones.
//
// Invariants:
//   - The copies are only for readers. They decide neither a run nor a missed time.
//   - The key is written only together with the beginning of a run, and only if that deletes a notable record. The end of
//     detached work (detached.go) changes its copy.
//   - It has at most jobrecord.KeptNotable runs of each kind, and detail.detached whose work may go on.

// olderRun is the copy of a record.
type olderRun struct {
	Key   string          `json:"key"` // as seen through tenure.Data
	Value json.RawMessage `json:"value"`
}

// decodeOlder returns the entries in the value of keyspace.OlderRunsKey, or none if it cannot be read.
func decodeOlder(value []byte) (entries []store.Entry) {
	var runs []olderRun
	if json.Unmarshal(value, &runs) != nil {
		return nil
	}
	for _, r := range runs {
		entries = append(entries, store.Entry{Key: r.Key, Value: r.Value})
	}
	return entries
}

func (r Record) isNotable() bool {
	return r.value().Kind() != jobrecord.Ordinary || r.marks.Detached != ""
}

// archiveOps returns the write that saves the notable records among those that ops delete, or nil.
func (t *turn) archiveOps(js jobState, ops []store.Op) []store.Op {
	type notable struct {
		store.Entry
		run   Record
		stays bool // in its own key
	}
	var all []notable
	add := func(e store.Entry, stays bool) {
		if r, err := decode(t.job, e); err == nil && r.isNotable() && e.Key != t.dataKey {
			all = append(all, notable{e, r, stays})
		}
	}
	records := slices.Concat(js.scheduled, js.byHand)
	goes := func(e store.Entry) bool {
		return slices.ContainsFunc(ops, func(op store.Op) bool { return op.Key == keyspace.DataPrefix+e.Key })
	}
	for _, e := range records {
		if goes(e) {
			add(e, false)
		}
	}
	if len(all) == 0 {
		return nil
	}
	for _, e := range records {
		if !goes(e) {
			add(e, true)
		}
	}
	for _, e := range decodeOlder(js.older) {
		if entryOf(records, e.Key) == nil {
			add(e, false)
		}
	}
	slices.SortFunc(all, func(a, b notable) int { return cmp.Compare(b.run.Token, a.run.Token) })
	var kept []olderRun
	seen := map[jobrecord.Kind]int{}
	detached := detailOf(t.st).detached
	for _, n := range all {
		if n.run.marks.Detached != "" && !n.stays && detached > 0 {
			detached--
			kept = append(kept, olderRun{n.Key, n.Value})
			continue
		}
		kind := n.run.value().Kind()
		seen[kind]++
		if !n.stays && kind != jobrecord.Ordinary && seen[kind] <= jobrecord.KeptNotable {
			kept = append(kept, olderRun{n.Key, n.Value})
		}
	}
	key := keyspace.DataPrefix + keyspace.OlderRunsKey(t.job)
	switch value, err := json.Marshal(kept); {
	case kept == nil && js.older != nil:
		return []store.Op{store.Delete(key)}
	case kept == nil, err != nil, bytes.Equal(value, js.older):
		return nil
	default:
		return []store.Op{store.Put(key, value, store.NoLease)}
	}
}

// olderRuns returns the copies whose times have no newer record.
func (k *jobKeys) olderRuns() (runs []Record) {
	for _, e := range k.older {
		r, err := decode(k.name, e)
		if err != nil || slices.ContainsFunc(k.runs, func(newer storedRun) bool { return newer.At.Equal(r.At) }) {
			continue
		}
		if r.State == Failed {
			r.Output = k.output[stamp(r.At)]
		}
		runs = append(runs, r.judge(k.name, k.listing))
	}
	return runs
}
