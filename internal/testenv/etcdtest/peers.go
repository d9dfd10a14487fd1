package etcdtest

import (
	"context"
	"regexp"
	"strings"

	"github.com/tenure-go/tenure/internal/testenv"
)

// With Options.Partitions, the other members reach each member through a proxy. A member opens
// some connections to send messages, and others to receive them. So a cut depends on the member
// that has opened the connection. Etcd's peers name themselves in a header.

// Isolate cuts a member off from its peers. With sent, the messages that it sends to them do not
// arrive. With received, the messages that they send to it do not arrive. Its clients still reach
// it. Rejoin ends the isolation.
func (c *Cluster) Isolate(m *Member, sent, received bool) {
	for _, other := range c.Members {
		if other == m {
			isolate(m.peers, "", received, sent)
		} else {
			isolate(other.peers, m.id, sent, received)
		}
	}
}

// isolate cuts the connections of one client, or of all clients if client is empty.
func isolate(p *testenv.Proxy, client string, requests, replies bool) {
	if requests {
		p.CutClient(client, testenv.Requests)
	}
	if replies {
		p.CutClient(client, testenv.Replies)
	}
}

// Rejoin lets all members reach each other again.
func (c *Cluster) Rejoin() {
	for _, m := range c.Members {
		m.peers.Heal()
	}
}

// server finds the sender of a request in etcd's peer protocol.
var server = regexp.MustCompile(`\r\nX-Server-From: ([0-9a-f]+)\r\n`)

func sender(request []byte) string {
	if found := server.FindSubmatch(request); found != nil {
		return string(found[1])
	}
	return ""
}

// serverID finds the ID of a member in its metrics.
var serverID = regexp.MustCompile(`(?m)^etcd_server_id\{server_id="([0-9a-f]+)"\} 1$`)

// learnID reads the member's ID among its peers from its metrics.
func (m *Member) learnID(ctx context.Context) error {
	return testenv.Poll(ctx, func() (bool, error) {
		page, err := m.get(ctx, "/metrics")
		if found := serverID.FindStringSubmatch(page.Body); err == nil && found != nil {
			m.id = strings.TrimLeft(found[1], "0")
		}
		return m.id != "", nil
	})
}
