package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// quietPeriod is long enough for members behind a pooler to reach their slowest rate of polls.
const quietPeriod = 6 * time.Second

// hosted measures what hosted services bill for idle members: the bytes that leave PostgreSQL, and the commands of Redis.
// Members behind a pooler save traffic by polling less often, so it also measures their hand-overs.
func (b *bench) hosted(t *testing.T) *table {
	// The long TTL is 2 minutes if times count. Its heartbeats are rare, so the count must cover a whole number of them.
	longTTL := 2 * b.idling
	threeHeartbeats := 3 * longTTL / 5
	method := fmt.Sprintf("PostgreSQL is counted for %s and Redis for %s, and both are scaled to 30 days. Each row has %d hand-overs.",
		asSetting(b.idling), asSetting(threeHeartbeats), b.few())
	tab := newTable(method, "PostgreSQL", "`tenure cron` receives in a month", "a leader receives", "a standby receives",
		"hand-over, median", "hand-over, maximum")
	redis := newTable("", "Redis", "commands of `tenure cron` in a month")
	tab.more = []*table{redis}
	runAll(true, func() {
		tab.fill(t, true, []job{
			{"direct", func(t *testing.T) []any { return b.hostedPostgres(t, "directly", false) }},
			{"pgbouncer", func(t *testing.T) []any { return b.hostedPostgres(t, "behind PgBouncer", true) }},
		})
	}, func() {
		redis.fill(t, true, []job{
			{"redis-full", func(t *testing.T) []any {
				return []any{"with `name=`", b.monthlyCommands(t, storeenv.RedisFull, threeHeartbeats)}
			}},
			{"redis", func(t *testing.T) []any {
				return []any{"with `key=`, with a TTL of " + asSetting(longTTL),
					b.monthlyCommands(t, storeenv.Redis, threeHeartbeats, "--ttl", longTTL.String())}
			}},
		})
	})
	return tab
}

// hostedPostgres returns one row. The scheduler, the idle election and the hand-overs each have their own schema, so that none wakes another.
func (b *bench) hostedPostgres(t *testing.T, title string, pooled bool) []any {
	jobs := storeenv.Shared(t, storeenv.Postgres)
	election, busy := jobs.Neighbour(t), jobs.Neighbour(t)
	addr := addrOf(jobs)
	if pooled {
		addr = testenv.Own(t, jobs.Server.(*pgtest.Server).Pool).Addr
	}
	counted := func(s *storeenv.Store) (*watched, *storeenv.Store) {
		w := watchAt(t, s, addr)
		return w, through(s, w.addr)
	}
	var members []*watched
	var processes []*process
	w, s := counted(jobs)
	members, processes = append(members, w), append(processes, b.startIdleCron(t, s))
	works := make(chan printed, 2)
	for i := range 2 {
		w, s := counted(election)
		members, processes = append(members, w), append(processes, start(t, works, b.runLine(s)()...))
		if i == 0 {
			receive(t, works, "the first process works")
		}
	}

	row := make([]any, len(members))
	var times sample
	all := []func(){func() {
		t.Run("hand-overs", func(t *testing.T) {
			times = successionsAfter(t, quietPeriod, pollPeriod, syscall.SIGTERM, b.few(), b.runLine(through(busy, addr)))
		})
	}}
	for i, name := range []string{"cron", "leader", "standby"} {
		all = append(all, func() {
			t.Run(name, func(t *testing.T) {
				drain(t.Context(), b.settle)
				row[i] = fmt.Sprintf("%.2f GB", perMonth(members[i].during(t, b.idling).received, b.idling)/1e9)
				if processes[i].HasEnded() {
					t.Error("the process has ended")
				}
			})
		})
	}
	runAll(true, all...)
	if b.timed && len(works) > 0 {
		t.Error("the standby has become the leader")
	}
	longest := noSample
	if len(times) > 0 {
		longest = inMilliseconds(times.p(100).Seconds())
	}
	return slices.Concat([]any{title}, row, []any{times, longest})
}

// through returns a store whose URL leads to another address, such as that of a proxy.
func through(s *storeenv.Store, addr string) *storeenv.Store {
	return &storeenv.Store{Kind: s.Kind, Name: s.Name, Server: s.Server, URL: strings.Replace(s.URL, addrOf(s), addr, 1)}
}

// startIdleCron starts "tenure cron" with one daily job, which is due in about twelve hours.
func (b *bench) startIdleCron(t *testing.T, s *storeenv.Store, flags ...string) *process {
	file := filepath.Join(t.TempDir(), "crontab")
	testenv.Check(t, os.WriteFile(file, fmt.Appendf(nil, "0 %d * * * true\n", (time.Now().Hour()+12)%24), 0o600))
	return start(t, make(chan printed, 1), append([]string{b.tenure, "cron", file, "--name", "shop", "--store", s.URL}, flags...)...)
}

// monthlyCommands counts the commands of an idle "tenure cron" for a time. The server counts all clients together, so it has no others.
func (b *bench) monthlyCommands(t *testing.T, kind storeenv.Kind, span time.Duration, flags ...string) string {
	s := storeenv.Own(t, kind)
	server, daemon := s.Server.(*redistest.Server), b.startIdleCron(t, s, flags...)
	drain(t.Context(), b.settle/2) // a member that is alone has no other leases to check
	before := billedCommands(t, server)
	drain(t.Context(), span)
	testenv.Eventually(t, "a command is counted", func() bool { return billedCommands(t, server) > before })
	if daemon.HasEnded() {
		t.Fatal("the process has ended")
	}
	return fmt.Sprintf("%.1f million", perMonth(billedCommands(t, server)-before, span)/1e6)
}

var (
	commandStat  = regexp.MustCompile(`cmdstat_([^:]+):calls=(\d+)`)
	freeCommands = []string{"auth", "hello", "info", "ping", "role"}
)

// billedCommands returns how many commands a server has run so far that Upstash would bill. That includes those inside scripts.
func billedCommands(t *testing.T, server *redistest.Server) (n float64) {
	stats, err := server.Do(t.Context(), "INFO commandstats")
	testenv.Check(t, err)
	for _, stat := range commandStat.FindAllStringSubmatch(stats, -1) {
		if !slices.Contains(freeCommands, stat[1]) {
			calls, err := strconv.ParseFloat(stat[2], 64)
			testenv.Check(t, err)
			n += calls
		}
	}
	return n
}
