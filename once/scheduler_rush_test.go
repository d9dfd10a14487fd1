package once_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

func TestFinishedJobsGiveWayToThoseThatStart(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		const jobs = 200
		var mu sync.Mutex
		var commits []string
		st := faultstore.New(f.st.Open())
		st.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: 30 * time.Millisecond, Ops: faultstore.OpCommit, Match: func(c faultstore.Call) bool {
			has := func(deleted bool, prefix string) bool {
				return slices.ContainsFunc(c.Tx.Then, func(op store.Op) bool { return op.Delete == deleted && strings.HasPrefix(op.Key, prefix) })
			}
			mu.Lock()
			defer mu.Unlock()
			switch {
			case writes(once.Running)(c):
				commits = append(commits, "running")
			case writes(once.Done)(c):
				commits = append(commits, "done")
			case has(true, keyspace.LeadersPrefix):
				commits = append(commits, "release")
			case has(false, keyspace.HistoryKey("job")):
				commits = append(commits, "history")
			}
			return true
		}})
		s, err := once.NewScheduler(st, once.SchedulerOptions{Member: tenure.Options{History: true}})
		noError(t, err)
		var tasks []once.Task
		for _, job := range jobNames(jobs) {
			tasks = append(tasks, once.Task{Name: job, Schedule: once.Every(time.Hour), Work: nothing})
		}
		noError(t, s.Set(tasks))
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		f.live.Go(func() {
			defer st.Close()
			noError(t, s.Run(ctx))
		})
		until(t, "1h1m")

		mu.Lock()
		defer mu.Unlock()
		before, after := map[string]int{}, map[string]int{}
		for _, kind := range commits {
			if before["running"] < jobs {
				before[kind]++
			} else {
				after[kind]++
			}
		}
		if before["release"]+before["history"] > 0 || before["done"] < jobs/2 || after["release"] != jobs || after["history"] < jobs {
			t.Errorf("the commits up to the last start are %v, and then %v", before, after)
		}
	})
}
