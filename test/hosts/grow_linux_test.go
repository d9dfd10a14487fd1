package hosts

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// The server begins as the package starts it, and one leader with default flags works from then on.
func TestOneServerGrowsAndMoves(t *testing.T) {
	round.Also(t, "failovers/namespaces")
	commits := strings.Fields(readFile(t, "../../tools/released/commits"))
	released, err := filepath.Abs("../../bin/tenure-" + commits[len(commits)-1] + "/tenure")
	testenv.Check(t, err)
	for name, first := range map[string]string{"this version": *command, "the last release": released} {
		t.Run(name, func(t *testing.T) {
			c := &cluster{site: newSite(t), certificates: t.TempDir()}
			c.a, c.b, c.c = c.add("a"), c.add("b"), c.add("c")
			c.servers = []*host{c.a, c.b, c.c}
			c.beginAlone(first)
			term := c.lastWork("web")
			for _, step := range []func(){c.grow, c.move} {
				step()
				c.awaitHealth()
				c.awaitWork()
				if now := c.lastWork("web"); now.token != term.token {
					t.Fatalf("the term has changed from %+v to %+v", term, now)
				}
			}
			c.a.run("systemctl stop tenure-serve")
			testenv.Eventually(t, "b and c serve the data of a", func() bool {
				_, code := c.c.try(fromManual(t, "variables") + "tenure run later -- true; tenure status held | grep 'while alone'")
				return code == 0
			})
			c.a.run(fromManual(t, "start"))
			c.awaitHealth()
			c.a.expect("tenure status --store etcd://127.0.0.1:2379/", 1)
		})
	}
}

// beginAlone starts one server with the given program, and upgrades the package.
func (c *cluster) beginAlone(program string) {
	const store = "export TENURE_STORE=etcd://127.0.0.1:2379/; "
	onOwnMachine(c.t, c.shared, fmt.Sprintf("mv bin/tenure new; install %q bin/tenure", program))
	log := newsOf(c.a)
	c.a.run(fromManual(c.t, "start"))
	log.await("a serves")
	onOwnMachine(c.t, c.shared, "mv new bin/tenure")
	c.a.run(store + "tenure run held -- true; tenure pause held --yes --reason 'while alone'")
	c.a.put("server", leaderScript)
	c.a.put("note", noteScript)
	c.a.put("crontab", tickCrontab)
	c.a.background(store + "tenure run web -- ./server")
	c.a.background(store + "tenure cron crontab --name shop")
	c.awaitWork()
}

func (c *cluster) grow() {
	onOwnMachine(c.t, c.certificates, fromManual(c.t, "certificates"))
	for _, h := range c.servers {
		c.copySetUp(h)
	}
	c.a.run(fromManual(c.t, "open to peers"))
	logOfB, logOfC := newsOf(c.b), newsOf(c.c)
	c.b.run(fromManual(c.t, "add a server"))
	c.c.run(fromManual(c.t, "add a server"))
	// The set-up replaces the certificates. A server that misses them during its start ends, and this systemctl restarts nothing.
	logOfB.await("b serves")
	logOfC.await("c serves")
	c.awaitHealth()
	for _, h := range c.servers {
		h.run("sh set-up.sh")
	}
}

func (c *cluster) move() {
	elsewhere, err := c.network.Add("elsewhere")
	testenv.Check(c.t, err)
	elsewhere.Name = c.c.Name
	c.c.powerOff()
	c.c.Host = elsewhere
	c.c.powerOn()
	c.c.run(fromManual(c.t, "start")) // as a boot does
	c.sign(c.c)
	c.copyCertificate(c.c, "c")
	for _, h := range c.servers {
		h.run(task(c.t, "new address"))
	}
	c.c.run(task(c.t, "move"))
	c.awaitHealth()
	c.operate("tenure servers --json | grep https://10.0.0.4:2380")
}
