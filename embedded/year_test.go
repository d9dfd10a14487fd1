package embedded_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// TestYear compresses time: it hands over as fast as possible, with the shortest retention, and logs how much disk that takes. At one
// hand-over a minute, a year has 525,600. The database must hold only those of two retentions, so the test lasts for four. See the
// package's documentation for the arithmetic.
func TestYear(t *testing.T) {
	round.Only(t, "stores/capacity")
	conf := config(t, "a")
	conf.Retention = time.Minute
	s := start(t, conf)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	defer time.AfterFunc(round.Size(time.Second, 4*conf.Retention), cancel).Stop()
	var handed atomic.Int64
	work := func(context.Context, tenure.Term) error {
		handed.Add(1)
		return ctx.Err()
	}
	var all sync.WaitGroup
	for _, id := range []string{"x", "y"} {
		st, err := s.Store(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		m, err := tenure.Join(t.Context(), st, tenure.Options{ID: id, Endpoint: "10.0.0.1:8080"})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := errors.Join(m.Close(), st.Close()); err != nil {
				t.Error(err)
			}
		})
		for i := range 64 {
			all.Go(func() {
				err := m.Lead(ctx, fmt.Sprintf("job-%d", i), work, tenure.LeadOptions{Requeue: true})
				if !errors.Is(err, context.Canceled) {
					t.Error(err)
					cancel()
				}
			})
		}
	}
	began := time.Now()
	tick := time.NewTicker(15 * time.Second)
	defer tick.Stop()
	const row = "%8s %10s %8s %8s %8s"
	t.Logf(row, "after", "hand-overs", "db", "log", "all")
	var seen []sample
	var largest int64 // the database
	for ctx.Err() == nil {
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
		db, log := size(t, filepath.Join(conf.Dir, "member", "snap")), size(t, filepath.Join(conf.Dir, "member", "wal"))
		seen, largest = append(seen, sample{time.Now(), handed.Load()}), max(largest, db)
		t.Logf(row, time.Since(began).Round(time.Second), fmt.Sprint(handed.Load()), mega(db), mega(log), mega(size(t, conf.Dir)))
	}
	all.Wait()
	// The bound is etcd's size at the start, plus the history of the busiest two retentions.
	// The span is a tenth longer, because etcd checks only that often.
	most := busiest(seen, 2*conf.Retention+conf.Retention/5)
	if bound := 32<<20 + most*1300; largest > bound {
		t.Errorf("the database grew to %s; %d hand-overs within two retentions account for %s", mega(largest), most, mega(bound))
	}
	stop(t, s)
	again := time.Now()
	lead(t, start(t, conf))
	t.Logf("started again on these data, the first leader after %v", time.Since(again).Round(time.Millisecond))
}

// sample is the number of hand-overs up to a moment.
type sample struct {
	at    time.Time
	count int64
}

// busiest returns the highest number of hand-overs within a span.
func busiest(seen []sample, span time.Duration) (most int64) {
	first := 0
	for _, s := range seen {
		for s.at.Sub(seen[first].at) > span {
			first++
		}
		before := int64(0)
		if first > 0 {
			before = seen[first-1].count
		}
		most = max(most, s.count-before)
	}
	return most
}

func mega(n int64) string { return fmt.Sprintf("%.1f MB", float64(n)/1e6) }

// size returns the total size of the files in a folder.
func size(t *testing.T, dir string) (sum int64) {
	t.Helper()
	err := filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if errors.Is(err, os.ErrNotExist) { // removed meanwhile
			return nil
		}
		if err == nil {
			sum += info.Size()
		}
		return err
	})
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	return sum
}
