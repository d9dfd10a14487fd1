package redisstore

import (
	"slices"
	"strings"
	"testing"
)

const (
	twoReplicas = `a 10.0.0.1:6379@16379,db1 myself,master - 0 0 1 connected 0-8000
b 10.0.0.2:6379@16379 slave a 0 0 1 connected
c fd00::3:6379@16379 slave,fail a 0 0 1 disconnected
d :0@0 master,noaddr - 0 0 2 disconnected 8001-16383
`
	afterFailover = `a 10.0.0.1:6379@16379 master,fail - 0 0 1 disconnected
b 10.0.0.2:6379@16379 myself,master - 0 0 3 connected 0-8000
c 10.0.0.3:6379@16379 slave b 0 0 3 connected
d 10.0.0.4:6379@16379 master - 0 0 2 connected 8001-16383
e 10.0.0.5:6379@16379 slave d 0 0 2 connected
`
	sixth = "f 10.0.0.6:6379@16379 slave d 0 0 2 connected\n"
)

func TestTheNodesOfAClusterAreRead(t *testing.T) {
	if peers, _ := parseNodes(twoReplicas); !slices.Equal(peers, []string{"10.0.0.2:6379", "[fd00::3]:6379"}) {
		t.Errorf("peers %q", peers)
	}
	for name, c := range map[string]struct {
		nodes          string
		known, present int
	}{
		"a replica is down":              {twoReplicas, 2, 1},
		"a replica may be cut off":       {strings.Replace(twoReplicas, "slave,fail", "slave,fail?", 1), 2, 2},
		"shards have one replica":        {afterFailover, 1, 1},
		"the dead master was the second": {afterFailover + sixth, 2, 1},
		"a replica follows the dead one": {strings.Replace(afterFailover, "slave b", "slave a", 1) + sixth, 2, 1},
		"a replica follows the live one": {strings.NewReplacer("slave b", "slave a", ",fail", "").Replace(afterFailover) + sixth, 2, 2},
		"the only shard has failed over": {strings.Split(afterFailover, "d 10")[0], 2, 1},
		"no right to ask":                {"", 0, 0},
	} {
		if _, got := parseNodes(c.nodes); got.known != c.known || got.present != c.present {
			t.Errorf("%s: %+v, want %d known and %d present", name, got, c.known, c.present)
		}
	}
	if got := nodeAddress(":6380", "db1:6379"); got != "db1:6380" {
		t.Errorf("a redirection without a host leads to %q", got)
	}
}

func FuzzClusterNodes(f *testing.F) {
	f.Add(twoReplicas)
	f.Add(afterFailover)
	f.Fuzz(func(t *testing.T, text string) {
		peers, replicas := parseNodes(text)
		if lines := strings.Count(text, "\n") + 1; len(peers) > lines || replicas.known > lines {
			t.Errorf("%d peers and %d replicas in %d lines", len(peers), replicas.known, lines)
		}
		if address := nodeAddress(text, "db1:6379"); !strings.Contains(address, ":") {
			t.Errorf("the address %q has no port", address)
		}
	})
}
