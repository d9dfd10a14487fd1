package once

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/memberapi"
	"github.com/tenure-go/tenure/internal/protocol"
)

// The rest of a run is work that goes on after the run has given up the seat: a command that has made way for the next time, or
// background processes. Only "tenure cron" has such runs. Their records have Marks.Rest; judge.go says how readers show them.
//
// When a rest ends, its replica removes the mark, and writes the result of a command. Invariants:
//
//   - That write requires the record as read, with the run's token and the mark. So it replaces no later run.
//   - A late result is final. No try follows it, and Options.Finished waits for it.
//   - While a rest lasts, its replica polls for an order to stop it, also during a shutdown.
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
	r.marks.Obeys = end.Rest != nil
	return r
}

// after returns the record after the end of its rest.
func (r Record) after(end memberapi.End, now time.Time) Record {
	if !r.awaitsCommand() {
		return r.withRest(end)
	}
	r.Ended, r.Note, r.marks.Final = now, jobrecord.Overlapped, true
	switch {
	case end.Kind == memberapi.CutOff, errors.Is(end.Err, ErrLost):
		r.State, r.Error = Lost, lossText(end.Err)
	case end.Err != nil:
		r = r.failed(end.Err)
		r.TimedOut = errors.Is(end.Err, ErrTimeout)
	}
	return r.withRest(end)
}

// followRest waits for the rest of a run, and records its end. callEnd waits for the end of the call, and returns its progress.
// followRest gives up a write recordTimeout after the end of the rest and the stop of the replica.
func (r *replica) followRest(c *call, at place, run Record, rest *memberapi.Rest, callEnd func() *progress) {
	run.State = Done // as the store has a command that goes on
	for rest != nil {
		end, now := c.awaitRest(r.stop, run.Token, rest), c.now()
		hasResult := run.awaitsCommand()
		run = run.after(end, now)
		if hasResult {
			r.reportEnd(c.job, run, end.Err)
		}
		p := callEnd()
		ctx, cancel := linger(r.stop)
		err := c.amend(ctx, at, run, func(stored Record) Record { return stored.after(end, now) })
		cancel()
		if err != nil {
			c.warn(fmt.Errorf("the end of the work for %s is not recorded: %w", stamp(at.at), err))
		}
		if hasResult && p.hasClosed() {
			c.callFinished(r.stop, at, run)
		}
		rest = end.Rest
	}
}

// awaitRest returns the end of a rest. It passes on an operator's order to stop the run with the token.
func (c *call) awaitRest(shutdown context.Context, token tenure.Token, rest *memberapi.Rest) memberapi.End {
	key := keyspace.DataPrefix + keyspace.JobStopKey(c.job)
	polls := c.poller.subscribe(c.job, interest{record: key})
	defer c.poller.unsubscribe(polls)
	ended := make(chan memberapi.End)
	go func() { ended <- rest.Wait(shutdown) }()
	var order error
	for {
		select {
		case p := <-polls.results:
			if e := p.Entry(key); e != nil && order == nil && controlIn(e).Token >= token {
				order = fmt.Errorf("%w%v", protocol.ErrStopped, controlIn(e).Order)
				rest.Stop(order)
			}
		case end := <-ended:
			if stopped := stopOf(order, end.Err); end.Kind == memberapi.Stopped && stopped != nil {
				end.Err = stopped
			}
			return end
		}
	}
}
