package bench

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// operation is a row of the table of round trips.
type operation string

const (
	plainLock    operation = "the store's own client connects and takes a plain lock"
	runStart     operation = "`tenure run`, until its command begins"
	runExit      operation = "`tenure run`, after its command has ended"
	runHandOver  operation = "a hand-over of `tenure run`"
	onceStart    operation = "`tenure once`, until its command begins"
	onceExit     operation = "`tenure once`, after its command has ended"
	onceDone     operation = "`tenure once`, if the job has already run"
	cronStart    operation = "`tenure cron`, from a job's time until it begins"
	showLeader   operation = "`tenure leader`"
	showStatus   operation = "`tenure status`"
	showJobs     operation = "`tenure jobs`"
	openStore    operation = "`storeurl.Open`"
	oneHeartbeat operation = "a heartbeat"
	tryStart     operation = "`TryLead`, until its function begins"
	tryEnd       operation = "`TryLead`, after its function has returned"
	doStart      operation = "`once.Do`, until its function begins"
	doEnd        operation = "`once.Do`, after its function has returned"
)

var farKinds = [...]storeenv.Kind{storeenv.Postgres, storeenv.RedisFull, storeenv.MySQL, storeenv.Etcd}

// budget has the most round trips that an operation may take over each of farKinds. Zero sets no limit.
type budget [len(farKinds)]int

var budgets = []struct {
	operation
	budget
}{
	{plainLock, budget{}},
	{runStart, budget{7, 7, 12, 6}},
	{runExit, budget{5, 4, 7, 4}},
	{runHandOver, budget{2, 2, 0, 2}}, // members poll MySQL
	{onceStart, budget{9, 9, 18, 8}},
	{onceExit, budget{9, 5, 10, 5}},
	{onceDone, budget{7, 6, 14, 5}},
	{cronStart, budget{3, 3, 7, 3}},
	{showLeader, budget{8, 6, 12, 4}},
	{showStatus, budget{15, 12, 19, 10}},
	{showJobs, budget{8, 6, 11, 5}},
	{openStore, budget{4, 4, 8, 3}},
	{oneHeartbeat, budget{1, 1, 2, 2}},
	{tryStart, budget{3, 3, 4, 3}},
	{tryEnd, budget{2, 2, 2, 2}},
	{doStart, budget{9, 9, 13, 9}},
	{doEnd, budget{4, 4, 7, 4}},
}

// tripSamples is the number of counts of each operation. The lowest one is judged, because a heartbeat can lengthen any of them.
const tripSamples = 5

// trips counts the sequential round trips of operations, and fails if one exceeds its budget.
func (b *bench) trips(t *testing.T) *table {
	var counted [len(farKinds)]map[operation][]int
	var all []func()
	columns := []string{"operation"}
	for i, kind := range farKinds {
		columns = append(columns, titles[kind])
		all = append(all, func() { t.Run(string(kind), func(t *testing.T) { counted[i] = b.countTrips(t, kind) }) })
	}
	runAll(true, all...)
	tab := newTable(fmt.Sprintf("Sequential round trips of %d ms each. The median of %d counts.", roundTrip.Milliseconds(), tripSamples), columns...)
	for _, row := range budgets {
		cells := []any{row.operation}
		for i, most := range row.budget {
			counts := counted[i][row.operation]
			if len(counts) == 0 {
				cells = append(cells, noSample)
				continue
			}
			lowest := slices.Min(counts)
			cells = append(cells, slices.Sorted(slices.Values(counts))[len(counts)/2])
			if most > 0 && lowest > most {
				t.Errorf("%s: %s: %v round trips, want at most %d", titles[farKinds[i]], row.operation, counts, most)
			} else if slices.Max(counts) > lowest {
				t.Logf("%s: %s: the counts vary: %v", titles[farKinds[i]], row.operation, counts)
			}
		}
		tab.row(cells...)
	}
	return tab
}

// trustingServer returns a store whose login spends no round trip on a password.
func trustingServer(t *testing.T, kind storeenv.Kind) *storeenv.Store {
	if kind == storeenv.MySQL {
		return &storeenv.Store{Kind: kind, Server: mysqltest.New(t, "--skip-log-bin")} // as by default
	}
	s := storeenv.Own(t, kind)
	if pg, ok := s.Server.(*pgtest.Server); ok {
		testenv.Check(t, os.WriteFile(filepath.Join(pg.Data(), "pg_hba.conf"), []byte("host all all 127.0.0.1/32 trust\n"), 0o600))
		s.Restart()
	}
	return s
}

// farStore counts the round trips of operations on one store, one operation at a time.
type farStore struct {
	t      *testing.T
	tenure string
	store  *storeenv.Store
	counts map[operation][]int
}

// countTrips counts all operations. To save time, three stores on one server share them.
func (b *bench) countTrips(t *testing.T, kind storeenv.Kind) map[operation][]int {
	server, counts := trustingServer(t, kind), map[operation][]int{}
	var merging sync.Mutex
	lane := func(name string, count func(*farStore)) func() {
		return func() {
			t.Run(name, func(t *testing.T) {
				f := &farStore{t, b.tenure, server.Neighbour(t), map[operation][]int{}}
				f.store.URL = strings.Replace(f.store.URL, "sslmode=disable&", "", 1) // by default, clients ask for TLS
				f.near("run", "first", "--ttl", "30s", "--", "true")                  // sets the store up, also for the TTL of jobs
				count(f)
				merging.Lock()
				defer merging.Unlock()
				maps.Copy(counts, f.counts)
			})
		}
	}
	runAll(true,
		lane("run", func(f *farStore) { withEachWork(f.countRun) }),
		lane("once", func(f *farStore) { withEachWork(f.countOnce) }),
		lane("others", func(f *farStore) {
			for range tripSamples {
				f.countPlainLock()
			}
			f.countCron()
			f.countLibrary()
		}))
	return counts
}

// withEachWork takes all samples, with work that ends at different points of a heartbeat.
func withEachWork(count func(work time.Duration)) {
	for i := range tripSamples {
		count(time.Second + time.Duration(i)*2*time.Second/tripSamples)
	}
}

// link returns a new link to the server, and the URL of the store through it.
func (f *farStore) link() (*longLink, string) {
	l := newLongLink(f.t, addrOf(f.store))
	return l, strings.Replace(f.store.URL, addrOf(f.store), l.addr, 1)
}

// ended counts an operation that has just ended.
func (f *farStore) ended(op operation, began time.Time, links ...*longLink) {
	f.add(op, tripsSince(began, links...))
}

func (f *farStore) add(op operation, trips int) {
	if trips == 0 {
		f.t.Errorf("%s: the link has carried no request", op)
	}
	f.counts[op] = append(f.counts[op], trips)
}
