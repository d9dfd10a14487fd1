package once

import (
	"encoding/json"

	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/store"
)

// A job keeps only its latest records, so a long series of successes would erase every trace of a failure, and the reverse. To prevent
// that, the last few failed, lost and repeated runs and the last success are archived: the commit that deletes such a record copies it to
// keyspace.OlderRunsKey. The record can't just stay under its own key, because readers would report the gap after it as missed times.
//
// Invariants:
//
//   - The archive is only for display. It never affects whether a job runs or a time counts as missed.
//   - The archive is written only by a commit that starts a run and deletes such a record. The exception is an update to an archived
//     record, for example when its detached work ends (call_run_detached.go).
//   - It holds at most jobrecord.KeptNotable runs of each kind, one more success, and detail.detached runs whose work may still be running.

// olderRun is an archived copy of a record.
type olderRun struct {
	Key   string          `json:"key"` // the record's original key, without keyspace.DataPrefix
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
