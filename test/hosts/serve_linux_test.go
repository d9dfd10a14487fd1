package hosts

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

const (
	// The leader and the job append to one journal, so its order is that of their work.
	leaderScript = "#!/bin/sh\nwhile :; do ./note; sleep 0.2; done\n"
	noteScript   = "#!/bin/sh\necho $TENURE_ELECTION $TENURE_TOKEN $(uname -n) $(date +%T.%3N) >>/usr/local/journal\n"
	tickCrontab  = "# tenure: tick\n@every 2s ./note; sleep 0.5; ./note\n"

	// records prints what an operator would miss after a restore. Nothing changes it during the test.
	records = `tenure history held --json; tenure status held | grep -o 'for the test'
		tenure status --drains --json | grep -o '"drained".*"since":"[^"]*"'
		tenure jobs daily --json | grep -o '"began":"[^"]*"'`
)

// cluster is the set-up of hostsPage.
type cluster struct {
	*site
	certificates     string // the folder on the operator's machine
	a, b, c          *host
	servers, members []*host // the last member is drained
	records, backup  string
}

// The test runs the blocks of hostsPage and servePage unchanged, except for the name and the address in the first line of the set-up.
func TestTheTasksOfThreeServers(t *testing.T) {
	round.Also(t, "failovers/namespaces")
	c := &cluster{site: newSite(t), certificates: t.TempDir()}
	c.a, c.b, c.c = c.add("a"), c.add("b"), c.add("c")
	c.servers, c.members = []*host{c.a, c.b, c.c}, []*host{c.add("m1"), c.add("m2"), c.add("drained")}
	for _, step := range []struct {
		name string
		run  func()
	}{
		{"set up", c.begin},
		{"renew a certificate", c.renew},
		{"back up", c.backUp},
		{"lose one and rebuild it", c.loseOne},
		{"lose two and recover", c.loseTwo},
		{"lose all and restore", c.loseAll},
		{"remove a server", c.remove},
	} {
		began := time.Now()
		step.run()
		c.awaitWork()
		if got := c.operate(records); got != c.records {
			t.Errorf("%s: the records are\n%s\nwant\n%s", step.name, got, c.records)
		}
		t.Logf("%s: %.0f s; the last work: %+v", step.name, time.Since(began).Seconds(), c.lastWork("web"))
	}
}

func (c *cluster) begin() {
	onOwnMachine(c.t, c.certificates, fromManual(c.t, "certificates"))
	for _, h := range c.servers {
		c.setUp(h)
		h.run(fromManual(c.t, "start"))
	}
	c.awaitHealth()
	c.operate(`tenure run held -- true; tenure pause held --yes --reason 'for the test'
		tenure once daily --every 24h -- true; tenure drain --host drained --yes`)
	c.records = c.operate(records)
	for _, text := range []string{`"held"`, `"drained"`, "for the test", `"began"`} {
		if !strings.Contains(c.records, text) {
			c.t.Fatalf("the records lack %s:\n%s", text, c.records)
		}
	}
	c.startMembers(c.members[0])
}

func (c *cluster) renew() {
	expiry := func() string {
		return c.operate(`tenure servers --json | grep '"server":"a"' | grep -o '"expires":"[^"]*"'`)
	}
	before := expiry()
	c.sign(c.a)
	c.copyCertificate(c.a, "a")
	c.a.run(task(c.t, "renew"))
	if after := expiry(); after <= before {
		c.t.Fatalf("the new certificate has %s, and the old one %s", after, before)
	}
	for _, port := range []string{"2379", "2380"} {
		c.b.expect("openssl s_client -cert b.pem -key b-key.pem -connect 10.0.0.1:"+port+" </dev/null || true", 0, readFile(c.t, c.certificates, "a.pem"))
	}
}

// sign repeats a server's line of the block that makes the certificates, with its present address.
func (c *cluster) sign(h *host) {
	lines := strings.Split(fromManual(c.t, "certificates"), "\n")
	lines = slices.DeleteFunc(lines, func(l string) bool {
		return !strings.Contains(l, "() {") && !strings.HasPrefix(l, "signed "+h.Name+" ")
	})
	script, _, _ := strings.Cut(strings.Join(lines, "\n"), "IP:")
	onOwnMachine(c.t, c.certificates, script+"IP:"+h.Address)
}

func (c *cluster) backUp() {
	c.a.run(task(c.t, "back up"))
	c.backup = readFile(c.t, c.a.disk, "var/backups/tenure.db")
	c.operate("tenure run later -- true; tenure pause later --yes --reason 'after the backup'")
}

func (c *cluster) loseOne() {
	term, logs := c.lastWork("web"), []*news{newsOf(c.a), newsOf(c.b)}
	c.c.lose()
	for _, log := range logs {
		log.await("server c does not answer.*--replaces c")
	}
	c.t.Log("\n" + c.a.expect(task(c.t, "list"), 6, "2 of 3 servers work", "--replaces c"))
	c.setUp(c.c)
	c.c.run(task(c.t, "rebuild"))
	c.awaitHealth()
	for _, log := range logs {
		log.await("server c (answers again|has joined)")
		log.once("server c does not answer", "server c (answers again|has joined)")
	}
	c.awaitWork()
	if now := c.lastWork("web"); now.token != term.token {
		c.t.Fatalf("the term has changed from %+v to %+v", term, now)
	}
}

// The old leader never hears of the restore, and works on for as long as it may. No member restarts.
func (c *cluster) loseTwo() {
	old, log := c.lastWork("web"), newsOf(c.a)
	leader := c.members[slices.IndexFunc(c.members, func(h *host) bool { return h.Name == old.host })]
	testenv.Check(c.t, leader.Cut(nettest.Both))
	c.b.lose()
	c.c.lose()
	changes := []string{"server b does not answer", "server c does not answer", "there is no majority"}
	for _, change := range changes {
		log.await(change)
	}
	c.t.Log("\n" + c.a.expect(task(c.t, "list"), 3, "There is no majority"))
	c.a.run(task(c.t, "last backup"))
	log.once(changes...)
	c.a.run(task(c.t, "move away"))
	c.setUp(c.b)
	c.setUp(c.c)
	c.restore(readFile(c.t, c.a.disk, "var/backups/last.db"))
	testenv.Eventually(c.t, "another member leads", func() bool { return c.lastWork("web").host != old.host })
	all := c.journal("web")
	first := slices.IndexFunc(all, func(w work) bool { return w.token > old.token })
	c.t.Logf("%+v follows %+v", all[first], all[first-1])
	testenv.Check(c.t, leader.Heal())
	c.operate("tenure status later | grep 'after the backup'")
}

// The backup is older than the tokens of the first restore, and no process remembers those.
func (c *cluster) loseAll() {
	for _, h := range slices.Concat(c.servers, c.members) {
		h.lose()
	}
	for _, h := range c.servers {
		c.setUp(h)
	}
	c.a.expect(task(c.t, "list"), 1)
	old := []work{c.lastWork("web"), c.lastWork("shop/tick")}
	c.restore(c.backup)
	c.operate("! tenure status | grep later")
	c.startMembers(nil)
	c.awaitWork()
	for _, w := range old {
		if now := c.lastWork(w.election); now.token <= w.token {
			c.t.Fatalf("%+v follows %+v", now, w)
		}
	}
}

func (c *cluster) remove() {
	log := newsOf(c.a)
	c.b.run("systemctl stop tenure-serve")
	c.t.Log(c.a.expect(task(c.t, "remove"), 1, "no majority", "first start, replace or remove b"))
	c.b.run(fromManual(c.t, "start"))
	c.awaitHealth()
	c.a.run(task(c.t, "remove"))
	log.await("server c was removed")
	c.a.expect(task(c.t, "list"), 6, "2 of 2 servers work")
	log.once("server c was removed")
}

func (c *cluster) copyCertificate(h *host, name string) {
	for _, file := range []string{"ca.pem", name + ".pem", name + "-key.pem"} {
		h.put(file, readFile(c.t, c.certificates, file))
	}
}

func (c *cluster) setUp(h *host) {
	c.copySetUp(h)
	h.run(". ./set-up.sh")
}

func (c *cluster) copySetUp(h *host) {
	c.copyCertificate(h, h.Name)
	h.put("set-up.sh", h.personalize(fromManual(c.t, "set up")))
}

// personalize makes the one change that hostsPage asks for: the name and the address in the first line of the set-up.
func (h *host) personalize(script string) string {
	return strings.Replace(script, "name=a address=10.0.0.1", "name="+h.Name+" address="+h.Address, 1)
}

// Only one member runs "tenure verify", and only once, because that takes half a minute.
func (c *cluster) startMembers(verifier *host) {
	join := fromManual(c.t, "join")
	export, _, _ := strings.Cut(join, "\n")
	for _, h := range c.members {
		c.copyCertificate(h, "app")
		h.run(fromManual(c.t, "members' key"))
		h.put("server", leaderScript)
		h.put("note", noteScript)
		h.put("crontab", tickCrontab)
		if h == verifier {
			h.background(join)
		} else {
			h.background(strings.Replace(join, "tenure verify\n", "", 1))
		}
		h.background(export + "; tenure cron crontab --name shop")
	}
	for _, h := range c.members {
		(&news{host: h}).await("web: member .* waits to lead")
	}
}

func (c *cluster) restore(backup string) {
	for _, h := range c.servers {
		h.put("last.db", backup)
		h.run(task(c.t, "restore"))
	}
	c.awaitHealth()
}

// operate runs a script on the host of server a, with the store of the page.
func (c *cluster) operate(script string) string {
	c.t.Helper()
	return c.a.run(fromManual(c.t, "variables") + script)
}

func (c *cluster) awaitHealth() {
	c.t.Helper()
	c.a.awaitOutput(task(c.t, "list"), "3 of 3 servers work")
}

// work is a line of the journal.
type work struct {
	election   string
	token      uint64
	host, time string
}

// journal returns the work for an election. It fails for a lower token, which an overlap causes too, and for work of the drained host.
func (c *cluster) journal(election string) (all []work) {
	c.t.Helper()
	for line := range strings.Lines(readFile(c.t, c.shared, "journal")) {
		if !strings.HasPrefix(line, election+" ") || !strings.HasSuffix(line, "\n") {
			continue
		}
		var w work
		_, err := fmt.Sscan(line, &w.election, &w.token, &w.host, &w.time)
		testenv.Check(c.t, err)
		if w.host == "drained" {
			c.t.Fatalf("the drained host works: %+v", w)
		}
		if len(all) > 0 {
			if last := all[len(all)-1]; w.token < last.token || w.token == last.token && w.host != last.host {
				c.t.Fatalf("%+v follows %+v", w, last)
			}
		}
		all = append(all, w)
	}
	return all
}

func (c *cluster) lastWork(election string) work {
	all := c.journal(election)
	return all[len(all)-1]
}

// awaitWork waits for more work of the leader, and for another run of the job.
func (c *cluster) awaitWork() {
	c.t.Helper()
	web, tick := len(c.journal("web")), len(c.journal("shop/tick"))
	testenv.Eventually(c.t, "the leader and the job work", func() bool { return len(c.journal("web")) > web && len(c.journal("shop/tick")) > tick+1 })
}

// news is the log of a host from some moment on.
type news struct {
	*host
	from int
}

func newsOf(h *host) *news { return &news{h, len(h.log())} }

func (n *news) count(pattern string) int {
	return len(regexp.MustCompile(pattern).FindAllString(n.log()[n.from:], -1))
}

func (n *news) await(pattern string) {
	n.t.Helper()
	testenv.Eventually(n.t, n.Name+" logs "+pattern, func() bool { return n.count(pattern) > 0 })
}

func (n *news) once(patterns ...string) {
	n.t.Helper()
	for _, pattern := range patterns {
		if got := n.count(pattern); got != 1 {
			n.t.Errorf("%s has logged %q %d times, want once", n.Name, pattern, got)
		}
	}
}
