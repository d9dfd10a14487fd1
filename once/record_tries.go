package once

import (
	"encoding/json"
	"strings"

	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/store"
)

// Each scheduled time has only one record, so a retry overwrites the record of the previous try, and keeps a summary of it. Apart from
// being displayed, the summaries only affect which host tries first, so a store that is full may drop them.

// Earlier returns the earlier tries for the same scheduled time, oldest first. Only the first one and the last four are kept, or fewer in a
// small store. Each of them failed or was lost. The records contain the host, the times, the try number, the start of the error and the end
// of the stored output.
func (r Record) Earlier() []Record {
	var runs []Record
	for _, s := range r.starts() {
		runs = append(runs, Record{
			At: r.At, State: State(s.State), Host: s.Host, Began: s.Began.UTC(), Ended: s.Ended.UTC(), Error: s.Error,
			ExitCode: s.ExitCode, Output: s.Output, ByHand: s.ByHand, TimedOut: s.TimedOut, Tries: s.Tries, marks: jobrecord.Marks{Request: s.Request},
		})
	}
	return runs
}

func (r Record) starts() (starts []jobrecord.Start) {
	if r.earlier != "" {
		_ = json.Unmarshal([]byte(r.earlier), &starts) // cannot fail, because packStarts produced it
	}
	return starts
}

// packStarts encodes summaries of earlier tries as JSON. Record holds them as a string because a slice would make it incomparable.
func packStarts(starts []jobrecord.Start) string {
	if len(starts) == 0 {
		return ""
	}
	b, _ := json.Marshal(starts) // fails only after the year 9999
	return string(b)
}

// detail limits how much history a job stores.
type detail struct {
	starts, gaps int // maximum number of earlier tries in a record, and of gaps in a spec
	detached     int // maximum number of archived records whose work may still be running
	text         int // maximum bytes for each error, output or cause in those tries and gaps
}

func detailOf(st store.Store) detail {
	if st.Capabilities().MaxTotal != 0 {
		return detail{starts: 3, gaps: 4, detached: 4, text: 120}
	}
	return detail{starts: 5, gaps: 12, detached: 100, text: 200}
}

// lastLines returns as many complete lines from the end of text as fit into size bytes. If the last line alone is too long, it returns the
// end of that line.
func lastLines(text string, size int) string {
	if len(text) > size {
		text = text[len(text)-size-1:]
		if _, lines, _ := strings.Cut(text, "\n"); strings.TrimSpace(lines) != "" {
			text = lines
		} else {
			text = text[1:]
		}
	}
	return strings.ToValidUTF8(text, "")
}
