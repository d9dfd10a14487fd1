package nettest_test

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
)

type station struct {
	*nettest.Host
	conn net.PacketConn
}

func TestCutsDropOnlyTheirPackets(t *testing.T) {
	n := nettest.New(t)
	add := func(name string) (s station) {
		var err error
		s.Host, err = n.Add(name)
		testenv.Check(t, err)
		s.Do(func() { s.conn, err = net.ListenPacket("udp", s.Address+":0") })
		testenv.Check(t, err)
		testenv.CloseAtEnd(t, s.conn)
		return s
	}
	a, b, c := add("a"), add("b"), add("c")
	send := func(from, to station, text string) {
		t.Helper()
		_, err := from.conn.WriteTo([]byte(text), to.conn.LocalAddr())
		testenv.Check(t, err)
	}
	passes := func(from, to station) {
		t.Helper()
		send(from, to, "passes")
		testenv.Check(t, to.conn.SetReadDeadline(time.Now().Add(testenv.Patience)))
		buf := make([]byte, 16)
		if size, _, err := to.conn.ReadFrom(buf); err != nil || string(buf[:size]) != "passes" {
			t.Fatalf("%s got %q, %v", to.Name, buf[:size], err)
		}
	}
	// lost waits until the router has seen the packet. If that had passed, the next call of passes would read it.
	lost := func(from, to station) {
		t.Helper()
		before, err := from.Traffic("udp")
		testenv.Check(t, err)
		send(from, to, "lost")
		testenv.Eventually(t, "the router counts the packet", func() bool {
			now, err := from.Traffic("udp")
			return err == nil && now == nettest.Traffic{Packets: before.Packets + 1, Bytes: before.Bytes + 32}
		})
	}

	testenv.Check(t, a.Cut(nettest.Sent, b.Host))
	lost(a, b)
	passes(b, a)
	passes(a, c)
	testenv.Check(t, a.Cut(nettest.Received))
	lost(c, a)
	testenv.Check(t, a.Heal())
	testenv.Check(t, n.Lose(100))
	lost(b, c)
	testenv.Check(t, n.Lose(0))
	passes(a, b)
	passes(c, a)
	passes(b, c)
	if got, err := n.Lost(); err != nil || got.Packets != 1 {
		t.Errorf("lost %+v, %v; want one packet", got, err)
	}
	if out, err := testenv.Command(append(b.Before(), "uname", "-n")...).Output(); err != nil || strings.TrimSpace(string(out)) != "b" {
		t.Errorf("the host's name is %q, %v", out, err)
	}
}
