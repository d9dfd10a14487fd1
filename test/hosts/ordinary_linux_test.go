package hosts

import (
	"flag"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/measured"
)

var page = flag.String("page", "", "write the tables into this `file`")

// pageMu lets one test at a time change the page.
var pageMu sync.Mutex

// writeTable logs a table, and writes it into the page unless the test has failed.
func writeTable(t *testing.T, name, table string) {
	t.Helper()
	t.Log("\n" + table)
	if *page != "" && !t.Failed() {
		pageMu.Lock()
		defer pageMu.Unlock()
		testenv.Check(t, measured.Rewrite(*page, name, table))
	}
}

// slack is the longer downtime that does not count. Many other tests load the machine meanwhile.
const slack = 20 * time.Second

// handOverCosts is the reason for a downtime that is longer with Tenure, within the slack.
const handOverCosts = "The service never runs on two hosts, so the other host starts it only after the stop has ended. " +
	"The hand-over and Tenure's calls to systemd come on top."

// day has the hosts for the events. Without Tenure there is only one, which then also stands for the standby.
type day struct {
	leader, standby *guest
	store           *guest // the store runs beside it
}

const upgrade = "cd /var/cache/upgrades; DEBIAN_FRONTEND=noninteractive dpkg -i nginx_*.deb postgresql-*.deb"

var events = []struct {
	name   string
	happen func(d day)
}{
	{"the store restarts for 15 s", func(d day) {
		d.store.store.Kill()
		time.Sleep(15 * time.Second) // the length of the outage
		d.store.startStore()
	}},
	{"the packages are upgraded on the candidate", func(d day) { d.standby.run(upgrade) }},
	{"Tenure is upgraded on both hosts", func(d day) {
		d.standby.run("dpkg -i /mnt/tenure.deb")
		d.leader.run("dpkg -i /mnt/tenure.deb")
	}},
	{"the packages are upgraded on the leader", func(d day) { d.leader.run(upgrade) }},
	{"a stop takes 45 s: a restart, or with Tenure a hand-over", func(d day) {
		d.leader.run("touch /run/slow")
		if d.standby == d.leader {
			d.leader.run("systemctl restart nginx postgresql postgresql@*")
		} else {
			d.leader.run("systemctl restart 'tenure-unit@*'")
		}
		d.leader.run("rm /run/slow; [ $(ls /run/saved-* | wc -l) = 2 ]")
	}},
	{"the leader reboots, and is off for 3 s", func(d day) {
		d.leader.shutDown()
		time.Sleep(3 * time.Second) // a container can reboot so fast that a probe waits through it and sees no downtime
		boot(d.leader)
		d.leader.await("systemctl is-active multi-user.target")
	}},
}

// TestOrdinaryDays lets each event happen to Debian's nginx and PostgreSQL: on one host, and then with Tenure on two.
func TestOrdinaryDays(t *testing.T) { onEachSystem(t, ordinaryDays) }

func ordinaryDays(t *testing.T, a *guest) {
	a.run("/mnt/services")
	plain := observe(day{a, a, a}, func() {})

	b := a.add(t, "second")
	b.run("/mnt/services")
	for _, g := range []*guest{a, b} {
		for _, s := range services {
			g.run(strings.ReplaceAll(fromManual(t, "unit"), "@app", "@"+s.unit))
		}
	}
	b.await("! systemctl is-active nginx postgresql postgresql@*")
	managed := observe(day{a, b, a}, func() {
		for _, s := range services {
			a.awaitSaying("second-"+s.unit, "status", s.unit)
			a.eventually("the first host leads", func() bool { return a.tenure("transfer", s.unit, "--to", "guest-"+s.unit, "--yes").Run() == nil })
		}
		a.await("for unit in nginx postgresql postgresql@*; do systemctl is-active $unit; done") // a server answers before its start has ended
	})

	rows := make([][]measured.Pair, len(events))
	for i, e := range events {
		for k, name := range []string{"nginx", "PostgreSQL"} { // in the order of services
			with, alone := managed[i][k], plain[i][k]
			h := measured.Harm{Text: fmt.Sprint(with)}
			h.Worse = with.twice || with.killed && !alone.killed || with.down > alone.down+slack || with.down > 0 && alone.down == 0
			if with.down.Round(time.Second) > alone.down.Round(time.Second) {
				h.Reason = handOverCosts
			}
			rows[i] = append(rows[i], measured.Pair{
				Event: e.name, Subject: name + " with Tenure", RivalName: name + " alone",
				Tenure: []measured.Harm{h}, Rival: []measured.Harm{{Text: fmt.Sprint(alone)}},
			})
		}
	}
	var v measured.Verdict
	v.AddTable(rows)
	if len(v.Faults) > 0 {
		t.Errorf("a service is worse with Tenure:\n%s", strings.Join(v.Faults, "\n"))
	}
	version, err := a.try("systemctl --version | head -1")
	testenv.Check(t, err)
	table := fmt.Sprintf("%s\n*Each cell once, under %s.\n%s.*\n", v.Markdown(), strings.TrimSpace(version), measured.Origin(t))
	if a.system != debian13 { // the page has one table
		t.Log("\n" + table)
		return
	}
	writeTable(t, "ordinary-units", table)
}

// observe returns the harm of each event to each service. prepare comes before each event.
func observe(d day, prepare func()) (rows [][]harm) {
	hosts := []*guest{d.leader}
	if d.standby != d.leader {
		hosts = append(hosts, d.standby)
	}
	for _, e := range events {
		prepare()
		awaitServices(hosts)
		kills := countKills(hosts)
		stop := probe(hosts)
		e.happen(d)
		time.Sleep(slack) // late harm counts too
		awaitServices(hosts)
		row := stop()
		for k, n := range countKills(hosts) {
			row[k].killed = n > kills[k]
		}
		d.leader.t.Log(e.name, row)
		rows = append(rows, row)
	}
	return rows
}
