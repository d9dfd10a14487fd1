package once

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
)

// Detached work keeps running after its run has released the seat. It is either a command that let the next scheduled run start alongside
// it, or background processes. Only "tenure cron" has such runs. Their records have Marks.Detached set; see record_state.go for how they
// are displayed.
//
// When detached work ends, its replica removes the mark and, for a command, writes the result. Invariants:
//
//   - That write requires that the record is unchanged and still belongs to the run, so it never overwrites a later run.
//   - A detached command's result is final. It is never retried, and Options.Finished is not called until the result is known.
//   - While the work runs, its replica polls for an operator's stop order, even during a shutdown.
//   - The replica stays a member until it has recorded the end of all its detached work, or has given up.
//   - If newer records push out a marked record, it is archived (record_archive.go), and the write updates the archived copy.

// withDetached returns r with Marks.Detached set if the argument end shows work that continues after the run, and cleared otherwise.
func (r Record) withDetached(end jobapi.End) Record {
	switch {
	case end.Detached == nil:
		r.marks.Detached = ""
	case end.Kind == jobapi.GoesOn:
		r.marks.Detached, r.Note = jobrecord.DetachedCommand, jobrecord.GoesOn
	default:
		r.marks.Detached = jobrecord.DetachedBackground
	}
	r.marks.Stoppable = end.Detached != nil
	return r
}

// afterDetached returns r updated to say that the work that outlived the run has ended.
func (r Record) afterDetached(end jobapi.End, now time.Time) Record {
	if !r.awaitsCommand() {
		return r.withDetached(end)
	}
	r.Ended, r.Note, r.marks.Final = now, jobrecord.Overlapped, true
	switch {
	case end.Kind == jobapi.CutOff, errors.Is(end.Err, ErrLost):
		r.State, r.Error = Lost, lossText(end.Err)
	case end.Err != nil:
		r = r.failed(end.Err)
		r.TimedOut = errors.Is(end.Err, ErrTimeout)
	}
	return r.withDetached(end)
}

// awaitDetached waits for work that outlived its run. It stops that work if an operator asks to stop the run with the given token.
func (c *call) awaitDetached(shutdown context.Context, token tenure.Token, work *jobapi.Detached) jobapi.End {
	key := keyspace.DataPrefix + keyspace.JobStopKey(c.job)
	polls := c.poller.subscribe(c.job, interest{record: key}, nil)
	defer c.poller.unsubscribe(polls)
	ended := make(chan jobapi.End)
	go func() { ended <- work.Wait(shutdown) }()
	var order error
	for {
		select {
		case p := <-polls.results:
			if e := p.Entry(key); e != nil && order == nil && controlIn(e).Token >= token {
				order = fmt.Errorf("%w%v", protocol.ErrStopped, controlIn(e).Order)
				work.Stop(order)
			}
		case end := <-ended:
			if stopped := stopOf(order, end.Err); end.Kind == jobapi.Stopped && stopped != nil {
				end.Err = stopped
			}
			return end
		}
	}
}
