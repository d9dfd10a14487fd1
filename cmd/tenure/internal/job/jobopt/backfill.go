package jobopt

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// Times resolves all values of --again, so that a mistake in one is found before any has run. It returns the distinct times, oldest first.
// It ignores a.Text.
func (a Again) Times(ctx context.Context, st store.Store, name string, texts []string) ([]time.Time, error) {
	job, err := once.ReadJob(ctx, st, name)
	if err != nil && !errors.Is(err, once.ErrNoJob) && !errors.Is(err, tenure.ErrCorrupt) {
		return nil, err
	}
	times := make([]time.Time, len(texts))
	for i, text := range texts {
		a.Text = text
		times[i], err = a.timeOf(job)
		if err != nil {
			return nil, err
		}
		// Once the oldest outstanding time has succeeded, the job runs the later ones by itself. A request would run them a second time.
		if len(job.Outstanding) > 0 && times[i].After(job.Outstanding[0]) {
			return nil, a.invalid("the job runs its times in order, and will run this one by itself after %s has succeeded or is skipped; leave it out",
				jobrecord.Stamp(job.Outstanding[0]))
		}
		if r := job.Last; job.InOrder > 0 && r != nil && r.State == once.Running && r.At.Equal(times[i]) {
			return nil, a.invalid("that time is running now, and would run a second time; wait for its result")
		}
	}
	slices.SortFunc(times, time.Time.Compare)
	return slices.CompactFunc(times, time.Time.Equal), nil
}

// Remaining says which times a backfill has not reached, as flags that the user can copy.
func Remaining(times []time.Time) string {
	var b strings.Builder
	b.WriteString("the backfill has stopped, and these times are left:")
	for _, at := range times {
		b.WriteString(" --again " + jobrecord.Stamp(at))
	}
	return b.String()
}
