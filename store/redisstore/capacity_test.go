//go:build unix

package redisstore

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// gauge prints the memory of a server, and the times of its scripts, after each phase.
type gauge struct {
	t      *testing.T
	client *redis.Client
	table  *tabwriter.Writer
}

// phase runs work for each number below n, and returns the memory that the server has for data afterwards.
func (g gauge) phase(name string, n int, work func(i int) error) (megabytes float64) {
	ctx, began := g.t.Context(), time.Now()
	var next atomic.Int64
	var workers sync.WaitGroup
	for range 4 {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && !g.t.Failed(); i = int(next.Add(1)) - 1 {
				if err := work(i); err != nil {
					g.t.Errorf("%s: %v", name, err)
				}
			}
		})
	}
	workers.Wait()
	info := g.client.InfoMap(ctx, "all")
	used, err := strconv.ParseFloat(info.Item("Memory", "used_memory"), 64)
	testenv.Check(g.t, err)
	var calls, micros int
	_, _ = fmt.Sscanf(info.Item("Commandstats", "cmdstat_evalsha"), "calls=%d,usec=%d", &calls, &micros) // zero without a script
	slow, longest := 0, time.Duration(0)
	for _, entry := range g.client.SlowLogGet(ctx, 100_000).Val() {
		if entry.Args[0] != "INFO" && entry.Args[0] != "SLOWLOG" {
			if longest = max(longest, entry.Duration); entry.Duration > 5*time.Millisecond {
				slow++
			}
		}
	}
	_, _ = fmt.Fprintf(g.table, "%s\t%.1f MB\t%d\t%d µs\t%v\t%d\t%v\n", name, used/1e6, calls, micros/max(calls, 1), longest, slow, time.Since(began).Round(time.Millisecond))
	testenv.Check(g.t, g.client.Do(ctx, "SLOWLOG", "RESET").Err())
	testenv.Check(g.t, g.client.ConfigResetStat(ctx).Err())
	return used / 1e6
}

// TestCapacity runs jobs once a day: 50 days to fill their records, and then a month beside held elections. It fails if the memory grows
// in that month. It only prints the times, because they include the pauses of a busy machine. A longest time of 0 means below 1 ms.
func TestCapacity(t *testing.T) {
	round.Only(t, "stores/capacity")
	ctx, elections, jobs := t.Context(), round.Size(100, 2000), round.Size(10, 200)
	s := redistest.New(t, "--appendonly", "no", "--save", "", "--slowlog-log-slower-than", "1000", "--slowlog-max-len", "1000")
	held, st := opened(t, "redis://"+s.Addr(), Options{Name: "capacity"}), opened(t, "redis://"+s.Addr(), Options{Name: "capacity"})
	g := gauge{t: t, client: clientOf(t, s), table: tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)}
	defer func() { testenv.Check(t, g.table.Flush()) }()
	_, _ = fmt.Fprintln(g.table, "after\tmemory\tscripts\tmean\tlongest\tover 5 ms\ttook")

	run := func(firstDay int) func(int) error {
		return func(i int) error {
			now := time.Date(2030, 1, 1+firstDay+i/jobs, 0, 0, 1, 0, time.UTC)
			_, err := once.Do(ctx, st, fmt.Sprint("job-", i%jobs), once.Every(24*time.Hour), func(context.Context, once.Run) error { return nil },
				once.Options{Clock: func() time.Time { return now }, Member: tenure.Options{TTL: time.Minute}})
			return err
		}
	}
	g.phase(fmt.Sprint(jobs, " jobs, 50 days"), 50*jobs, run(0))
	members := make([]*tenure.Member, max(elections/20, 1))
	for i := range members {
		var err error
		members[i], err = tenure.Join(ctx, held, tenure.Options{TTL: 15 * time.Minute})
		testenv.Check(t, err)
		testenv.CloseAtEnd(t, members[i])
	}
	full := g.phase(fmt.Sprint(elections, " elections"), elections, func(i int) error {
		_, err := members[i%len(members)].Campaign(ctx, fmt.Sprint("held-", i), tenure.CampaignOptions{})
		return err
	})
	if later := g.phase("30 more days", 30*jobs, run(50)); later > full*1.05+1 {
		t.Errorf("the memory has grown from %.1f MB to %.1f MB", full, later)
	}
	g.phase("listing all", 1, func(int) error {
		l, err := st.List(ctx, store.Prefix(""))
		t.Logf("the store has %d entries", len(l.Entries))
		return err
	})
	lease, err := st.Grant(ctx, time.Hour)
	testenv.Check(t, err)
	fill(t, st, "large/", 3*elections, lease.ID)
	g.phase(fmt.Sprint(3*elections, " keys on a lease"), 0, nil)
	g.phase("its end", 1, func(int) error { return st.Revoke(ctx, lease.ID) })
	g.phase("its sweep", 3*elections/100+1, func(int) error {
		_, err := st.Commit(ctx, putting("k", "v"))
		return err
	})
	for i := range elections {
		if _, leads := members[i%len(members)].Leading(fmt.Sprint("held-", i)); !leads {
			t.Fatalf("election %d is no longer held", i)
		}
	}
}
