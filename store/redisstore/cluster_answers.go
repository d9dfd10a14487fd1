package redisstore

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/store"
)

// A node of a Redis Cluster gives these answers instead of running a command.
const (
	moved       = "MOVED "
	ask         = "ASK "
	tryAgain    = "TRYAGAIN "
	clusterDown = "CLUSTERDOWN "
)

const onlyDatabase0 = "the server belongs to a Redis Cluster: use database 0, and name=NAME"

var (
	errMoving      = errors.New("the slot of the store is moving to another node")
	errClusterDown = errors.New("the cluster is down")
)

// putOff reports whether a node has not run a command, and may run it later.
func putOff(err error) bool {
	return answered(err, moved) || answered(err, ask) || answered(err, tryAgain) || answered(err, clusterDown)
}

// explainCluster replaces the error for a command that the cluster still puts off. Other errors stay as they are.
func explainCluster(err error) error {
	if !putOff(err) {
		return err
	}
	why := errMoving
	if answered(err, clusterDown) {
		why = errClusterDown
	}
	return fmt.Errorf(`%w: redis: %w: if that lasts, run "redis-cli --cluster check" (%s)`, store.ErrUnavailable, why, answerIn(err))
}

// cutNodes returns the values of addr=, and the URL without them.
func cutNodes(u *url.URL) (nodes []string, rest *url.URL, err error) {
	params := u.Query()
	nodes = params["addr"]
	if len(nodes) == 0 {
		return nil, u, nil
	}
	for _, node := range nodes {
		if host, port, err := net.SplitHostPort(node); err != nil || host == "" || port == "" {
			return nil, nil, fmt.Errorf("redis: invalid parameter %q: want addr=HOST:PORT, once for each node", "addr="+node)
		}
	}
	params.Del("addr")
	rest = new(*u)
	rest.RawQuery = params.Encode()
	return nodes, rest, nil
}

// inCluster reports whether the server is a node of a Redis Cluster. No ACL rule denies HELLO.
func (m *master) inCluster(ctx context.Context) (bool, error) {
	answer := m.hello
	if answer == nil || answer.Err() != nil {
		answer = m.Do(ctx, "HELLO")
	}
	hello, err := answer.Result()
	if err != nil && !answered(err, unknownCommand) && !answered(err, noPermission) && (!isGeneral(err) || lasting(fail(err))) {
		return false, fail(err)
	}
	switch fields := hello.(type) {
	case map[any]any:
		return fields["mode"] == "cluster", nil
	case []any:
		return slices.Contains(fields, any("cluster")), nil
	}
	return false, nil
}

// redirection returns the address in an answer such as "MOVED 3999 10.0.0.2:6379". from is the address of a node that was asked.
func redirection(err error, from string) string {
	answer := answerIn(err)
	return nodeAddress(answer[strings.LastIndexByte(answer, ' ')+1:], from)
}

// nodeAddress turns HOST:PORT as a node writes it into an address. IPv6 has no brackets there, and no host means the host of from.
func nodeAddress(text, from string) string {
	i := strings.LastIndexByte(text, ':')
	host := strings.Trim(text[:max(i, 0)], "[]")
	if host == "" {
		host, _, _ = net.SplitHostPort(from) // a socket has no host, which means this one
	}
	return net.JoinHostPort(host, text[i+1:])
}

// parseNodes reads the answer of a master to CLUSTER NODES. It returns the addresses of the other nodes, and counts the replicas of
// the master.
//
// The count includes the master before a failover. The answer does not name the shard of a master that has lost its slots. So such a
// master counts only as far as another shard has more replicas.
func parseNodes(text string) (peers []string, replicas census) {
	var myself string
	var most int
	replaced := map[string]census{}  // the masters without slots, by their ID
	followers := map[string]census{} // by the ID of their master
	for line := range strings.Lines(text) {
		fields := strings.Fields(line) // ID, address, flags, master, three more, the state of the link, and the slots
		if len(fields) < 8 {
			continue
		}
		flags := strings.Split(fields[2], ",")
		address, _, _ := strings.Cut(fields[1], "@")
		switch {
		case slices.Contains(flags, "myself"):
			myself = fields[0]
		case !strings.HasPrefix(address, ":") || strings.HasPrefix(address, "::"): // otherwise the host is unknown
			peers = append(peers, nodeAddress(address, ""))
		}
		node := nodeCensus(flags, fields[7])
		if master := fields[3]; master != "-" {
			followers[master] = followers[master].plus(node)
			most = max(most, followers[master].known)
		} else if len(fields) == 8 && fields[0] != myself {
			replaced[fields[0]] = node
		}
	}
	replicas = followers[myself]
	for id, node := range replaced {
		if node.present == 0 || followers[id].known > 0 { // right after a failover, its other replicas still follow it
			replicas = replicas.plus(node).plus(followers[id])
		}
	}
	return peers, census{
		known: min(replicas.known, most), present: min(replicas.present, most), healthy: min(replicas.healthy, most),
		following: followers[myself].following, proved: true,
	}
}

// nodeCensus counts one node. Only a majority of the masters can give it the flag "fail", so a master that is cut off counts it.
func nodeCensus(flags []string, link string) census {
	switch {
	case slices.Contains(flags, "fail"):
		return census{known: 1}
	case slices.Contains(flags, "fail?") || link != "connected":
		return census{known: 1, present: 1}
	}
	return census{known: 1, present: 1, healthy: 1, following: 1}
}
