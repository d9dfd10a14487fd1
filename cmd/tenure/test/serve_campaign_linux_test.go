package test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
)

const (
	strikesPerSeed = 5
	// electionChance is the time that waiting servers get to form a majority, before the next ones start.
	electionChance = 3 * time.Second
	// operatorDelay is the time after which the test follows the advice of a server that still runs.
	operatorDelay = 20 * time.Second
)

// reasonToWait matches the lines in which a running server says why it does not serve.
var reasonToWait = regexp.MustCompile(`not serving yet|does not serve|no majority|waiting to join`)

// TestServeCampaign strikes three servers under a leader and a crontab. The invariants are:
//
//   - A server that answers a linearizable read has every acknowledged write.
//   - Any other server says why it waits, or ends with a remedy.
//   - The printed remedies lead back to three working servers.
//   - Tokens rise, terms do not overlap, and no scheduled time runs twice.
//
// Only the orders of serverStrike.knownLimit may lose writes. After a loss or a failure the test prints what the servers have said,
// and goes on with a new cluster.
func TestServeCampaign(t *testing.T) {
	round.Also(t, "failovers")
	if seeds.Count(0) == 0 {
		round.Only(t, "failovers")
	}
	t.Parallel()
	table := &strikeTable{counts: map[string]int{}}
	t.Cleanup(func() { t.Log(table) })
	seeds.Each(t, seeds.Count(round.Size(1, 5)), func(t *testing.T, seed uint64) {
		t.Parallel()
		r := rand.New(rand.NewPCG(seed, 0))
		for n, started := 0, true; started && n < strikesPerSeed; {
			started = false
			t.Run(fmt.Sprint("from-", n+1), func(t *testing.T) {
				c := newStruckServers(t)
				started = true
				for n < strikesPerSeed && c.loss == "" && !t.Failed() {
					n++
					c.suffer(fmt.Sprintf("%3d.%d", seed, n), planServerStrike(r, n == 1), table)
				}
			})
		}
	})
}

// strikeTable has a row for each strike, and counts the outcomes of each kind of order.
type strikeTable struct {
	mu     sync.Mutex
	rows   []string
	counts map[string]int
}

func (s *strikeTable) add(row, kind string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rows = append(s.rows, row)
	s.counts[kind]++
}

func (s *strikeTable) String() string {
	lines := slices.Sorted(slices.Values(s.rows))
	for _, kind := range slices.Sorted(maps.Keys(s.counts)) {
		lines = append(lines, fmt.Sprintf("%5d %s", s.counts[kind], kind))
	}
	return fmt.Sprintf("%d strikes:\n%s", len(s.rows), strings.Join(lines, "\n"))
}

// struckServers is a cluster with its members.
type struckServers struct {
	*serving
	t       *testing.T
	members []*proc
	journal *journal
	work    []line
	written []string // the acknowledged keys

	// The other fields describe the present strike.
	strike   serverStrike
	earlier  map[*proc]int // the length of each log before it
	story    []string
	remedies []string
	loss     string
}

func newStruckServers(t *testing.T) *struckServers {
	t.Helper()
	c := &struckServers{serving: newServing(t, threeServers...), t: t, earlier: map[*proc]int{}}
	c.w.binary = *tenureFlag
	c.journal = &journal{t: t, path: c.w.path("journal")}
	c.start(threeServers...)
	// By default a run that an outage interrupts is repeated.
	c.w.crontab("# tenure: tick", `@every 1s echo "$TENURE_SCHEDULED" >>times`, "")
	testenv.Check(t, os.WriteFile(c.w.path("times"), nil, 0o600))
	for _, id := range []string{"m1", "m2"} {
		c.members = append(c.members, c.w.cron("--host", "cron-"+id, "--ttl", "3s"),
			c.w.start("run", "web", "--id", id, "--ttl", "3s", "--max-hold", "2s", "--restart", "always", "--", workerPath, "pace", c.journal.path, "1h"))
	}
	c.expectWork()
	for _, name := range threeServers {
		c.copyData(name, fateOldest)
	}
	return c
}

// suffer makes one strike, and mends the cluster.
func (c *struckServers) suffer(id string, s serverStrike, table *strikeTable) {
	c.strike, c.story, c.remedies = s, nil, nil
	for _, p := range c.procs {
		c.earlier[p] = len(p.stderr.String())
	}
	defer c.report(id, time.Now(), table)
	c.takeDown()
	for _, group := range s.starts {
		for _, name := range group {
			c.restart(name)
		}
		c.settle()
	}
	c.mend()
	if c.loss == "" {
		c.expectWork()
		return
	}
	time.Sleep(2 * electionChance) // the servers log only troubles that last
	differ := slices.ContainsFunc(threeServers, func(name string) bool { return strings.Contains(c.said(name), "restore the one to keep") })
	if third := s.whole()[0]; differ || c.ended(third) && strings.Contains(c.lastLine(third), "restore") {
		loss := c.loss
		c.keepView()
		c.restore()
		c.loss = ""
		c.mend()
		c.loss = loss
	}
}

func (c *struckServers) report(id string, began time.Time, table *strikeTable) {
	outcome := "kept"
	switch {
	case c.t.Failed():
		outcome = "FAILED"
	case c.loss != "":
		outcome = "lost"
	}
	kind := cmp.Or(c.strike.knownLimit(), "safe order") + ": " + outcome
	row := fmt.Sprintf("%s %v %3.0f s  %s %v %s", id, c.strike, time.Since(began).Seconds(), kind, c.remedies, c.loss)
	table.add(row, kind)
	if outcome == "kept" && !seeds.Replaying() {
		c.t.Log(row)
		return
	}
	for _, name := range threeServers {
		c.keepLog(name)
	}
	c.keepView()
	c.t.Logf("%s\n%s", row, strings.Join(c.story, ""))
}

func (c *struckServers) keepView() {
	p := c.w.do("servers")
	c.story = append(c.story, fmt.Sprintf("tenure servers, exit code %d:\n%s%s", p.wait(), p.stdout.String(), p.stderr.String()))
}

func (c *struckServers) takeDown() {
	s := c.strike
	for _, name := range s.with(fateOld) {
		c.copyData(name, fateOld)
	}
	c.kill(s.with(fateBehind)...)
	testenv.Eventually(c.t, "a write before the strike", func() bool { return c.serves(s.whole()[0]) })
	c.expectWork()
	c.kill(s.with(fateEmpty, fateOld, fateOldest)...)
	c.kill(s.with(fateKilled)...)
	for _, name := range s.with(fateStopped) {
		c.procs[name].signal(syscall.SIGTERM)
		c.procs[name].expect(0)
	}
	for _, name := range s.with(fateEmpty, fateOld, fateOldest) {
		testenv.Check(c.t, os.RemoveAll(c.w.path("data-"+name)))
		if s.fates[name] != fateEmpty {
			c.copyFolder(string(s.fates[name])+"-"+name, "data-"+name)
		}
	}
}

// copyData copies the folder of a running server at one moment, as a snapshot of its disk would.
func (c *struckServers) copyData(name string, fate serverFate) {
	p := c.procs[name].process
	testenv.Check(c.t, p.Freeze(c.t.Context()))
	c.copyFolder("data-"+name, string(fate)+"-"+name)
	testenv.Check(c.t, p.Thaw())
}

func (c *struckServers) copyFolder(from, to string) {
	testenv.Check(c.t, os.RemoveAll(c.w.path(to)))
	c.w.tool("cp", "-a", "--sparse=always", from, to).begin().expect(0) // etcd's log has 128 MB of zeros
}

// restart starts a server with flags that apply only to this start.
func (c *struckServers) restart(name string, flags ...string) *proc {
	c.keepLog(name)
	usual := c.args[name]
	p := c.begin(name, flags...)
	c.args[name] = usual
	return p
}

func (c *struckServers) keepLog(name string) {
	for l := range strings.Lines(c.said(name)) {
		c.story = append(c.story, name+" | "+strings.ReplaceAll(l, c.w.dir+"/", ""))
	}
}

// said returns the log of a server's latest process, since the strike began.
func (c *struckServers) said(name string) string {
	p := c.procs[name]
	return p.stderr.String()[c.earlier[p]:]
}

func (c *struckServers) lastLine(name string) string {
	text := strings.TrimSpace(c.said(name))
	return text[strings.LastIndexByte(text, '\n')+1:]
}

func (c *struckServers) ended(name string) bool { return c.procs[name].process.HasEnded() }

// serves reads all acknowledged keys from one server, and writes another.
func (c *struckServers) serves(name string) bool {
	if c.ended(name) {
		return false
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Second)
	defer cancel()
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.clients[name]}, Logger: clientv3.NewCtxClient(ctx).GetLogger()})
	testenv.Check(c.t, err)
	defer client.Close()
	res, err := client.Get(ctx, "written/", clientv3.WithPrefix())
	if err != nil {
		return false
	}
	missing := slices.Clone(c.written)
	for _, kv := range res.Kvs {
		missing = slices.DeleteFunc(missing, func(key string) bool { return key == string(kv.Key) })
	}
	if len(missing) > 0 && c.loss == "" {
		c.loss = fmt.Sprintf("%s serves without %d of %d writes", name, len(missing), len(c.written))
		if c.strike.knownLimit() == "" || len(c.remedies) > 0 {
			c.t.Error(c.loss)
		}
	}
	key := fmt.Sprint("written/", time.Now().UnixNano())
	if _, err := client.Put(ctx, key, name); err != nil {
		return false
	}
	if c.loss == "" { // a restore drops the writes of the wrong majority
		c.written = append(c.written, key)
	}
	return true
}

// idle returns the servers that do not serve, or have not announced it yet.
func (c *struckServers) idle() []string {
	return slices.DeleteFunc(slices.Clone(threeServers), func(name string) bool {
		return c.serves(name) && strings.Contains(c.procs[name].stdout.String(), " serves; ")
	})
}

// settle waits until each running server serves, or says why not.
func (c *struckServers) settle() {
	began := time.Now()
	testenv.Eventually(c.t, "each server serves or says why not", func() bool {
		waiting := slices.DeleteFunc(c.idle(), c.ended)
		silent := slices.ContainsFunc(waiting, func(name string) bool { return !reasonToWait.MatchString(c.said(name)) })
		return len(waiting) == 0 || (!silent || c.loss != "") && time.Since(began) > electionChance
	})
}

// mend follows the printed remedies until three servers work, or writes are lost.
func (c *struckServers) mend() {
	since := time.Now()
	testenv.Eventually(c.t, "three servers that work", func() bool {
		idle := c.idle()
		if c.loss != "" || len(idle) == 0 {
			return c.loss != "" || c.w.do("servers").wait() == 0
		}
		ended := slices.DeleteFunc(slices.Clone(idle), func(name string) bool { return !c.ended(name) })
		hopeless := len(ended) > 1 || len(ended) == len(idle) || time.Since(since) > operatorDelay
		if hopeless && c.followRemedy(idle, ended) {
			since = time.Now()
		}
		return false
	})
}

// followRemedy reads the log of each idle server, and reports whether one had a remedy.
func (c *struckServers) followRemedy(idle, ended []string) bool {
	advised := func(text string) bool {
		return slices.ContainsFunc(idle, func(name string) bool { return strings.Contains(c.said(name), text) })
	}
	// Raft panics if a server leads with an old copy of its data. "Rare cases" of docs/stores/serve.md has the remedy.
	crashed := c.strike.knownLimit() != "" && advised("panic: need non-empty snapshot")
	if crashed { // the others still take writes, and the backup of a killed server can lack the last ones
		for _, name := range slices.DeleteFunc(slices.Clone(threeServers), c.ended) {
			c.procs[name].signal(syscall.SIGTERM)
			c.procs[name].wait()
		}
	}
	if crashed || len(idle) == len(threeServers) && advised("restore") {
		c.restore()
		return true
	}
	if slices.ContainsFunc(idle, func(name string) bool { return !c.ended(name) && slices.Contains(c.remedies, "replace "+name) }) {
		return false // it still tries to join
	}
	for _, name := range slices.Concat(ended, idle) {
		last := c.lastLine(name)
		lost := slices.Contains(c.strike.with(fateEmpty, fateOld, fateOldest), name) // peers say "if its data are lost"
		if remedy := "--replaces " + name; lost && advised(remedy) || strings.Contains(last, remedy) || strings.Contains(last, "--replaces and its own name") {
			c.remedies = append(c.remedies, "replace "+name)
			c.discard(name)
			c.restart(name, "--replaces", name)
			return true
		}
		if c.ended(name) {
			c.t.Fatalf("%s has ended without a remedy that brings it back: %s", name, last)
		}
	}
	return false
}

// restore backs up a server that has kept its data, and restores the file on all hosts.
func (c *struckServers) restore() {
	c.remedies = append(c.remedies, "restore")
	c.kill(threeServers...)
	c.w.do("servers", "backup", "last.db", "--data", "data-"+c.strike.whole()[0]).expect(0)
	for _, name := range threeServers {
		c.discard(name)
		c.restart(name, "--restore", "last.db").expect(0)
	}
	for _, name := range threeServers {
		c.restart(name)
	}
}

func (c *struckServers) discard(name string) {
	c.kill(name)
	testenv.Check(c.t, os.RemoveAll(c.w.path("data-"+name+"/member")))
}

// expectWork waits for a new term and a new run, and then checks all terms and runs.
func (c *struckServers) expectWork() {
	times := func() []string {
		text, err := os.ReadFile(c.w.path("times"))
		testenv.Check(c.t, err)
		return strings.Fields(string(text))
	}
	since, runs := time.Now().UnixNano(), len(times())
	testenv.Eventually(c.t, "a new term and a new run", func() bool {
		for _, p := range c.members {
			if p.process.HasEnded() {
				c.t.Fatalf("%q has ended:\n%s", p.cmd.Args[1:], p.stderr.String())
			}
		}
		c.work = append(c.work, c.journal.next()...)
		return len(times()) > runs && slices.ContainsFunc(c.work, func(l line) bool { return l.what == "start" && l.at > since })
	})
	expectOrder(c.t, c.work)
	for i, l := range c.work[1:] {
		if before := c.work[i]; l.token == before.token && l.pid != before.pid {
			c.t.Fatalf("two commands have worked with one token: %+v and %+v", before, l)
		}
	}
	all := slices.Sorted(slices.Values(times()))
	for i, at := range all[1:] {
		if at == all[i] {
			c.t.Fatalf("the job has run twice for %s", at)
		}
	}
}
