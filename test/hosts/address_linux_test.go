package hosts

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/measured"
)

// addressRecipe returns the manual's blocks for a floating address, after replacements.
func addressRecipe(t *testing.T, replace ...string) string {
	t.Helper()
	store, _, _ := strings.Cut(fromManual(t, "unit"), "\nsystemctl")
	for _, m := range codeBlock.FindAllStringSubmatch(readFile(t, "../..", recipesPage), -1) {
		if strings.Contains(m[1], "tenure-address@web") {
			return store + "\n" + strings.NewReplacer(replace...).Replace(m[1])
		}
	}
	t.Fatalf("%s has no block with tenure-address@web", recipesPage)
	return ""
}

// This test needs no host, so a changed page fails before the night.
func TestTheManualHasTheAddress(t *testing.T) { addressRecipe(t) }

// clientLink changes the other end of eth1, which does not carry the store.
func clientLink(g *guest, state string) { g.must(g.outside("ip", "link", "set", g.name+"-1", state)) }

func hasAddress(address string) string { return "ip -o address show to " + address + " | grep ." }

func TestThePackagedAddressAlone(t *testing.T) {
	onEachSystem(t, func(t *testing.T, g *guest) {
		g.must(g.outside("sh", "-ec", "ip address add 192.0.2.1/24 dev lan0; ip address add 2001:db8::1/64 dev lan0 nodad"))
		g.run(addressRecipe(t) + "systemctl start nginx")
		for _, url := range []string{"http://192.0.2.10/", "http://[2001:db8::10]/"} {
			g.eventually(url, func() bool { return g.outside("curl", "-fsm2", "--noproxy", "*", url).Run() == nil })
		}
		const gone = "! { ip address; ip route; ip -6 route; } | grep -e 192.0.2. -e 2001:db8:"
		g.step("an address belongs to one election", func() {
			g.run("cp -r /etc/tenure/web /etc/tenure/api; ! systemctl start tenure-address@api")
			g.await("journalctl -u tenure-address@api | grep 'web/addresses lists 192.0.2.10 too'")
			g.run("systemctl stop tenure-address@api; systemctl restart tenure-address@web") // the unused list does not count
			g.await(hasAddress("2001:db8::10"))
		})
		g.step("an edit hides no address from its removal", func() {
			g.run("echo " + g.address + " eth0 >/etc/tenure/web/addresses; systemctl stop tenure-address@web; " + gone)
		})
		g.step("the own address is refused", func() {
			g.run("! systemctl start tenure-address@web")
			g.await("journalctl -u tenure-address@web | grep 'is already an address of eth0 on this host; name a free address'")
			g.run(hasAddress(g.address))
		})
		g.step("the removal of the package removes the addresses", func() {
			g.run("systemctl stop tenure-address@web\n" + addressRecipe(t))
			g.await(hasAddress("2001:db8::10"))
			g.run("dpkg -r tenure; " + gone)
		})
	})
}

func TestThePackagedAddressMovesWithAService(t *testing.T) {
	const address, member, keeper = "10.79.0.100", "tenure-unit@nginx", "tenure-address-keeper@nginx"
	onEachSystem(t, func(t *testing.T, a *guest) {
		b := a.add(t, "second")
		for _, g := range []*guest{a, b} {
			g.member, g.id = member, g.name+"-nginx"
			// Each start leaves a line, which tells whether the other host still had the address.
			g.write("/etc/systemd/system/"+keeper+".service.d/starts.conf",
				"[Service]\nExecStartPre=sh -c '{ ping -c 1 -W 0.3 "+address+" >/dev/null && echo overlap || echo alone; } >>/root/starts'")
			g.run(": >starts\n" + addressRecipe(t, "192.0.2.10", address, "2001:db8::10", "fd79::100", "eth0", "eth1", "/web/", "/nginx/", "tenure-address@web", member))
		}
		serves := func(g *guest) {
			g.await("systemctl is-active nginx; systemctl is-active " + keeper)
			for _, url := range []string{"http://" + address, "http://[fd79::100]"} {
				a.eventually(url, func() bool { return a.outside("curl", "-fsm2", "--noproxy", "*", url).Run() == nil })
			}
		}
		awaitState := func(g *guest, state string) {
			a.eventually(g.id+" is "+state, func() bool {
				out, _ := a.tenure("status", "nginx").Output() // the next try may succeed
				return strings.Contains(strings.Join(strings.Fields(string(out)), " "), g.id+" "+state)
			})
		}
		begin := func() {
			a.eventually("a leads", func() bool { return a.tenure("transfer", "nginx", "--to", a.id, "--yes").Run() == nil })
			serves(a)
			awaitState(b, "waiting")
		}
		for _, f := range []fault{
			{"a dead link", func(g *guest) { clientLink(g, "down") }, func(g *guest) { clientLink(g, "up") }},
			kill, killBoth, freeze, cut,
			{"a killed keeper", runs("systemctl kill -s KILL " + keeper), nothing},
			{"all processes freeze", runs("systemctl kill -s STOP " + member + " " + keeper), runs("systemctl kill -s CONT " + member)},
		} {
			a.step(f.name, func() {
				begin()
				f.strike(a)
				serves(b)
				a.run("! " + hasAddress(address) + " && ! " + hasAddress("fd79::100"))
				f.mend(a)
				awaitState(a, "waiting")
			})
		}
		a.step("with all links down, the leader stays", func() {
			begin()
			a.run("cp /run/tenure/nginx/env before")
			clientLink(b, "down")
			awaitState(b, "ineligible")
			clientLink(a, "down")
			a.awaitSaying(a.id+" is not ready: the link of eth1 is down", "status", "nginx")
			time.Sleep(5 * time.Second) // longer than a leader's grace
			clientLink(a, "up")
			serves(a)
			a.run("cmp before /run/tenure/nginx/env")
		})
		a.step("a host without its link takes nothing", func() {
			b.run("cp starts before")
			a.run("systemctl stop " + member)
			b.run("systemctl restart " + member)
			awaitState(b, "ineligible")
			time.Sleep(3 * time.Second) // time for a wrong start
			b.run("cmp before starts")
			clientLink(b, "up")
			serves(b)
		})
		for _, g := range []*guest{a, b} {
			g.run("grep alone starts; ! grep overlap starts")
		}
	})
}

// The same two hosts have three addresses, so each event meets Tenure, Tenure with peers, and keepalived at once.
var floating = [...]string{"10.79.0.100", "10.79.0.101", "10.79.0.102"}

const keepalivedConfig = `vrrp_instance web {
	interface eth1
	virtual_router_id 51
	virtual_ipaddress {
		10.79.0.102/24 dev eth1
	}
}`

const (
	waitsForTheLease = "Two hosts must not have the address. So if the leader cannot tell the store that it has stopped, the next host waits for " +
		"[the TTL or the peer timeout](../../docs/guide/ttl.md)."
	needsTheStore   = "A leader cannot tell an outage of the store from a cut, so it gives the address up before its lease ends."
	oneAfterAnother = "The next host adds the address only after the last one has removed it, and systemd starts a process for each step."
)

func TestTheAddressBesideKeepalived(t *testing.T) {
	a := newGuest(t, debian13)
	b := a.add(t, "second")
	for _, g := range []*guest{a, b} {
		g.write("/etc/keepalived/keepalived.conf", keepalivedConfig)
		g.write("/etc/tenure/peers/env", "FLAGS=--peer-listen "+g.address)
		for i, name := range []string{"web", "peers"} {
			g.run(addressRecipe(t, "192.0.2.10", floating[i], "2001:db8::10", fmt.Sprint("fd79::10", i), "eth0", "eth1", "web", name))
		}
		g.run("systemctl enable --now keepalived")
	}
	awaitAll := func(g *guest) {
		for _, address := range floating {
			g.await(hasAddress(address))
		}
	}
	pull := func(cables ...string) func() {
		return func() {
			for _, state := range []string{"down", "up"} {
				for _, cable := range cables {
					a.must(a.outside("ip", "link", "set", a.name+cable, state))
				}
				awaitAll(b)
			}
		}
	}
	outage := func(length time.Duration) func() {
		return func() {
			a.store.Kill()
			time.Sleep(length) // the event
			a.startStore()
		}
	}
	var rows [][]measured.Pair
	for _, e := range []struct {
		name, promise string
		happen        func()
	}{
		{"the link is down for 1 s", "", func() {
			a.must(a.outside("sh", "-ec", "ip link set $0 down; sleep 1; ip link set $0 up", a.name+"-1"))
		}},
		{"a dead link", "", pull("-1")},
		{"a dead link that also carries the store", waitsForTheLease, pull("-1", "-0")},
		{"a dead host", waitsForTheLease, func() { a.powerOff(); awaitAll(b); boot(a) }},
		{"the network restarts", "", func() { a.run("systemctl restart systemd-networkd") }},
		{"the leader reboots", "", func() { a.shutDown(); boot(a) }},
		{"the store restarts for 15 s", "", outage(15 * time.Second)},
		{"the store restarts for 60 s", needsTheStore, outage(time.Minute)},
	} {
		for _, name := range []string{"web", "peers"} {
			a.eventually("the first host leads", func() bool { return a.tenure("transfer", name, "--to", a.name+"-"+name, "--yes").Run() == nil })
			b.awaitStatus("tenure-address@"+name, "waits to lead|no longer leads")
		}
		b.run("systemctl stop keepalived")
		awaitAll(a)
		b.run("systemctl start keepalived")
		time.Sleep(6 * time.Second) // both tools announce an address for 5 s, and peers find each other
		down := a.unanswered(e.happen)
		t.Log(e.name, down)
		rows = append(rows, []measured.Pair{comparePauses(e.name, e.promise, down)})
	}
	var v measured.Verdict
	v.AddTable(rows)
	if len(v.Faults) > 0 {
		t.Errorf("the address is worse with Tenure:\n%s", strings.Join(v.Faults, "\n"))
	}
	version, err := a.try("keepalived --version 2>&1 | awk 'NR == 1 { print $2 }'")
	testenv.Check(t, err)
	writeTable(t, "ordinary-address", fmt.Sprintf("%s\n*Each cell once, with keepalived %s and systemd %s.\n%s.*\n",
		v.Markdown(), strings.TrimSpace(version), a.systemd, measured.Origin(t)))
}

// comparePauses returns the cells of an event. Peers get a line if they make a difference.
func comparePauses(event, promise string, down [len(floating)]time.Duration) measured.Pair {
	p := measured.Pair{Event: event, Subject: "`tenure-address@`", RivalName: "keepalived"}
	text := func(d time.Duration) string { return fmt.Sprintf("no answer for %.1f s", d.Seconds()) }
	rival := down[2]
	if rival > 0 {
		p.Rival = []measured.Harm{{Text: text(rival)}}
	}
	for i, prefix := range []string{"", "with peers: "} {
		if i == 0 && down[0] == 0 || i == 1 && (down[1]-down[0]).Abs() < time.Second {
			continue
		}
		h := measured.Harm{Text: prefix + text(down[i]), Promise: promise}
		h.Worse = down[i] > rival+slack || promise != "" && down[i] > rival+measured.Slack
		if down[i] > rival {
			h.Reason = oneAfterAnother
		}
		p.Tenure = append(p.Tenure, h)
	}
	return p
}

// unanswered returns for how long each floating address has not answered a neighbour, from an event until all have answered for 10 s.
func (g *guest) unanswered(event func()) (down [len(floating)]time.Duration) {
	var (
		mu      sync.Mutex
		lastGap time.Time
		probes  sync.WaitGroup
	)
	ctx, cancel := context.WithCancel(g.t.Context())
	defer probes.Wait()
	defer cancel()
	for i, address := range floating {
		var conn *net.IPConn
		var err error
		g.network.Do(func() { conn, err = net.DialIP("ip4:icmp", nil, &net.IPAddr{IP: net.ParseIP(address)}) })
		testenv.Check(g.t, err)
		probes.Go(func() {
			defer conn.Close()
			for n := uint16(0); ctx.Err() == nil; n++ {
				began := time.Now()
				answered := ping(conn, n)
				time.Sleep(time.Until(began.Add(pingInterval))) // the pace of the probe
				if !answered {
					mu.Lock()
					down[i] += time.Since(began)
					lastGap = time.Now()
					mu.Unlock()
				}
			}
		})
	}
	event()
	ended := time.Now()
	g.eventually("all addresses answer", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return min(time.Since(lastGap), time.Since(ended)) > 10*time.Second
	})
	cancel()
	probes.Wait()
	return down
}

const pingInterval = 50 * time.Millisecond

// ping reports whether echo request n, which is below 0xf700, gets its reply in time.
func ping(conn *net.IPConn, n uint16) bool {
	request := binary.BigEndian.AppendUint16([]byte{8, 0}, ^(0x0800 + n))
	request = binary.BigEndian.AppendUint32(request, uint32(n))
	_, err := conn.Write(request)
	if err == nil {
		err = conn.SetReadDeadline(time.Now().Add(pingInterval))
	}
	for reply := make([]byte, 1500); err == nil; {
		_, _, err = conn.ReadFrom(reply)
		if err == nil && reply[0] == 0 && binary.BigEndian.Uint16(reply[6:]) == n {
			return true
		}
	}
	return false
}
