package once

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/memberapi"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

// The rest of a run is work that goes on after the run has given up the seat: a command that has made way for the next time, or
// background processes. Only "tenure cron" has such runs. Their records have Marks.Rest; judge.go says how readers show them.
//
// When a rest ends, its replica removes the mark, and writes the result of a command. Invariants:
//
//   - That write requires the record as read, with the run's token and the mark. So it replaces no later run.
//   - A late result is final. No try follows it, and it calls no Options.Finished.
//   - The replica stays a member until it has written the ends of its rests, or has given up.
//   - A record with the mark outlives newer ones as a copy (older.go), and the write then changes the copy.

func (r Record) awaitsCommand() bool { return r.State == Done && r.marks.Rest == jobrecord.RestCommand }

// withRest returns the record with the mark for the rest of an end.
func (r Record) withRest(end memberapi.End) Record {
	switch {
	case end.Rest == nil:
		r.marks.Rest = ""
	case end.Kind == memberapi.GoesOn:
		r.marks.Rest, r.Note = jobrecord.RestCommand, jobrecord.GoesOn
	default:
		r.marks.Rest = jobrecord.RestBackground
	}
	return r
}

// after returns the record after the end of its rest.
func (r Record) after(end memberapi.Ending, now time.Time) Record {
	if r.awaitsCommand() {
		r.State, r.Ended, r.Note = State(end.State), now, jobrecord.Overlapped
		r.Error, r.ExitCode, r.TimedOut, r.marks.Final = shorten(end.Error), end.ExitCode, end.TimedOut, true
	}
	return r.withRest(memberapi.End{Rest: end.Rest})
}

// followRest waits for the rest of a run, and records its end after the call has closed ended. It gives up a write recordTimeout
// after the end of both the rest and stop.
func (c *call) followRest(stop context.Context, at place, run Record, rest *memberapi.Rest, ended <-chan struct{}) {
	for rest != nil {
		end := rest.Wait(stop)
		now := c.now()
		<-ended
		ctx, cancel := linger(stop)
		pauses := retry.Backoff{Min: shortestPause, Max: resultPause(c.opts.Member.TTL), Jitter: retry.Below}
		err := c.recordRest(ctx, at, run, end, now)
		for mayPass(err) && retry.Sleep(ctx, pauses.Next()) {
			err = c.recordRest(ctx, at, run, end, now)
		}
		cancel()
		if err != nil {
			c.warn(fmt.Errorf("the end of the work for %s is not recorded: %w", stamp(at.at), err))
		}
		rest = end.Rest
	}
}

// recordRest makes one attempt to record the end of a rest. A record that is gone or replaced needs no write.
func (c *call) recordRest(ctx context.Context, at place, run Record, end memberapi.Ending, now time.Time) error {
	olderKey, outputKey := keyspace.OlderRunsKey(c.job), keyspace.OutputsOf(c.job)+stamp(at.at)
	l, err := listWithin(ctx, c.st, store.Query{Keys: []string{at.key()}, Prefixes: []string{keyspace.DataPrefix + keyspace.OutputsOf(c.job)}})
	if err != nil {
		return err
	}
	holder := cmp.Or(l.Entry(at.key()), l.Entry(keyspace.DataPrefix+olderKey))
	if holder == nil {
		return nil
	}
	entries := []store.Entry{asData(*holder)}
	if holder.Key != at.key() {
		entries = decodeOlder(holder.Value)
	}
	i := slices.IndexFunc(entries, func(e store.Entry) bool { return e.Key == at.dataKey })
	if i < 0 {
		return nil
	}
	r, unreadable := decode(c.job, entries[i])
	awaited := unreadable == nil && r.Token == run.Token && r.Member == run.Member && r.marks.Rest != ""
	if !awaited {
		return nil
	}
	r = r.after(end, now)
	commit := func(value []byte, more []store.Op) error {
		if holder.Key != at.key() {
			value = encodeOlder(entries, at.dataKey, value)
		}
		res, err := commitWithin(ctx, c.st, store.Tx{
			If: []store.Cond{store.ModifiedAt(holder.Key, holder.Modified)}, Then: append(more, store.Put(holder.Key, value, store.NoLease)),
		})
		if err == nil && !res.Committed {
			return errNotWritten
		}
		return err
	}
	var notes []store.Op
	if output := tail(end.Output); output != "" && r.State == Failed {
		outputs := slices.DeleteFunc(dataUnder(&l, keyspace.OutputsOf(c.job)), func(e store.Entry) bool { return e.Key == olderKey })
		notes = append(trim(outputs, outputKey, keptOutputs), store.Put(keyspace.DataPrefix+outputKey, []byte(output), store.NoLease))
	}
	if err = commit(r.encode(), notes); errors.Is(err, store.ErrTooLarge) {
		err = commit(r.encodeWithin(len(entries[i].Value)), nil)
	}
	return err
}

// encodeOlder returns the value of keyspace.OlderRunsKey for entries, with a new value under one key.
func encodeOlder(entries []store.Entry, key string, value []byte) []byte {
	runs := make([]olderRun, len(entries))
	for i, e := range entries {
		runs[i] = olderRun{e.Key, e.Value}
		if e.Key == key {
			runs[i].Value = value
		}
	}
	b, _ := json.Marshal(runs) // each value is JSON
	return b
}
