package keyspace

import (
	"strings"

	"github.com/tenure-go/tenure/store"
)

// Content says what a key holds. Package capacity uses it to decide which keys get space in a small store, and which are trimmed.
type Content int

// The contents of keys.
const (
	ContentOther Content = iota
	ContentSeat
	ContentOrder    // an operator's order, such as a pause, or the record left by a deposed leader
	ContentMoveNote // a note of package move, or the tombstones of orders; a full store must accept both
	ContentFailure  // a shard's failure record
	ContentHistory
	// The remaining values are for the keys of a job.
	ContentRun
	ContentHandRun
	ContentOutput
	ContentSpec
	ContentSource
)

// OfJob reports whether the key belongs to a job.
func (c Content) OfJob() bool { return c >= ContentRun }

// Past reports whether the key holds only historical data: an election history, a run record or a run's output.
func (c Content) Past() bool { return c >= ContentHistory && c < ContentSpec }

// Owner identifies the job or election that a key belongs to. Its methods return full keys, including Prefix.
type Owner struct {
	Prefix string // the prefix that store.Sub added, if any
	Name   string // as returned by Escape
}

// SeatKey returns the key of the owner's seat, the record that names its leader.
func (o Owner) SeatKey() string { return o.Prefix + LeadersPrefix + o.Name }

// HistoryKey returns the key of the owner's history.
func (o Owner) HistoryKey() string { return o.Prefix + HistoryPrefix + o.Name }

// SpecKey returns the key of a job's schedule.
func (o Owner) SpecKey() string { return o.notes() + jobSpec }

// SourceKey returns the key that records where a job is defined.
func (o Owner) SourceKey() string { return o.notes() + jobSource }

// StandbyKey returns the key of a job's standby hosts.
func (o Owner) StandbyKey() string { return o.notes() + jobStandby }

// StopKey returns the key of an operator's order to stop the job.
func (o Owner) StopKey() string { return o.notes() + jobStop }

// LedgerKey returns the key of a job's ledger.
func (o Owner) LedgerKey() string { return o.notes() + jobLedger }

// OutputKey returns the key that holds the output of the run with the given time stamp.
func (o Owner) OutputKey(stamp string) string { return o.notes() + jobOutputs + stamp }

// OlderRunsKey returns the key that holds copies of a job's older runs.
func (o Owner) OlderRunsKey() string { return o.notes() + jobOlderRuns }

func (o Owner) notes() string { return o.Prefix + DataPrefix + JobNotes + o.Name + "/" }

// ContentOf classifies a key, and returns its owner if it is a job's key or a history. It parses the key from the end, because store.Sub
// may have added a prefix.
func ContentOf(key string, lease store.LeaseID) (Content, Owner) {
	folder, name := CutLast(key)
	if lease == store.NoLease {
		if content, job := contentOfJob(folder, name); content != ContentOther {
			return content, job
		}
	}
	switch hint := GroupHint(key); {
	case hint == GroupFailures && lease == store.NoLease:
		return ContentFailure, Owner{}
	case hint == GroupOrders && lease == store.NoLease:
		return ContentOrder, Owner{}
	case strings.HasPrefix(key, DataPrefix):
	case strings.HasSuffix(folder, PausePrefix), strings.HasSuffix(folder, DrainPrefix), strings.HasSuffix(folder, TransferPrefix):
		return ContentOrder, Owner{}
	case strings.HasSuffix(folder, LeadersPrefix) && lease == store.NoLease:
		return ContentOrder, Owner{}
	case strings.HasSuffix(folder, LeadersPrefix):
		return ContentSeat, Owner{}
	case lease != store.NoLease:
	case strings.HasSuffix(folder, HistoryPrefix):
		return ContentHistory, Owner{strings.TrimSuffix(folder, HistoryPrefix), name}
	case strings.HasSuffix(key, StoreIDKey), strings.HasSuffix(key, LiftedKey), strings.HasSuffix(folder, receiptsPrefix):
		return ContentMoveNote, Owner{}
	}
	return ContentOther, Owner{}
}

func contentOfJob(folder, name string) (Content, Owner) {
	const runs, notes = DataPrefix + JobRuns, DataPrefix + JobNotes
	folder, parent := CutLast(strings.TrimSuffix(folder, "/"))
	if prefix, ok := strings.CutSuffix(folder, runs); ok {
		return ContentRun, Owner{prefix, parent}
	}
	if prefix, ok := strings.CutSuffix(folder, notes); ok && name == jobSpec {
		return ContentSpec, Owner{prefix, parent}
	}
	if prefix, ok := strings.CutSuffix(folder, notes); ok && name == jobSource {
		return ContentSource, Owner{prefix, parent}
	}
	folder, job := CutLast(strings.TrimSuffix(folder, "/"))
	switch prefix, ok := strings.CutSuffix(folder, notes); {
	case ok && parent+"/" == jobHandRuns:
		return ContentHandRun, Owner{prefix, job}
	case ok && parent+"/" == jobOutputs:
		return ContentOutput, Owner{prefix, job}
	}
	return ContentOther, Owner{}
}
