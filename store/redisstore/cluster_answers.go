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

// Prefixes of the errors that a Redis Cluster node returns instead of running a command.
const (
	moved       = "MOVED "
	ask         = "ASK "
	tryAgain    = "TRYAGAIN "
	clusterDown = "CLUSTERDOWN "
)

const onlyDatabase0 = "the server belongs to a Redis Cluster: use database 0, and name=NAME"

var (
	errMoving      = errors.New("the store's hash slot is moving to another node")
	errClusterDown = errors.New("the cluster is down")
)

// isClusterRetry reports whether err is a cluster reply that means the command did not run and can be retried.
func isClusterRetry(err error) bool {
	return answered(err, moved) || answered(err, ask) || answered(err, tryAgain) || answered(err, clusterDown)
}

// explainCluster turns a retryable cluster reply, such as MOVED, into an ErrUnavailable with advice. It returns other errors unchanged.
func explainCluster(err error) error {
	if !isClusterRetry(err) {
		return err
	}
	why := errMoving
	if answered(err, clusterDown) {
		why = errClusterDown
	}
	return fmt.Errorf(`%w: redis: %w: if this persists, run "redis-cli --cluster check" (%s)`, store.ErrUnavailable, why, answerIn(err))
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

// inCluster reports whether the server is a Redis Cluster node. It uses HELLO, which ACL rules can't deny.
func (m *master) inCluster(ctx context.Context) (bool, error) {
	answer := m.hello
	if answer == nil || answer.Err() != nil {
		answer = m.Do(ctx, "HELLO")
	}
	hello, err := answer.Result()
	if err != nil && !answered(err, unknownCommand) && !answered(err, noPermission) && (!isGeneral(err) || isPermanent(fail(err))) {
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

// redirection returns the address in a reply such as "MOVED 3999 10.0.0.2:6379". The argument from is the address of the node that was
// asked. Its host is used if the reply has no host.
func redirection(err error, from string) string {
	answer := answerIn(err)
	return nodeAddress(answer[strings.LastIndexByte(answer, ' ')+1:], from)
}

// nodeAddress converts HOST:PORT in Redis Cluster's notation to a dialable address. In that notation IPv6 addresses have no brackets, and
// an empty host stands for the node that replied, whose address is the argument from.
func nodeAddress(text, from string) string {
	i := strings.LastIndexByte(text, ':')
	host := strings.Trim(text[:max(i, 0)], "[]")
	if host == "" {
		host, _, _ = net.SplitHostPort(from) // for a Unix socket, host stays empty, meaning localhost
	}
	return net.JoinHostPort(host, text[i+1:])
}

// parseNodes parses a master's reply to CLUSTER NODES. It returns the other nodes' addresses, and a count of the master's replicas.
//
// The count includes former masters that were replaced in a failover. Those have no slots, so the reply doesn't say which shard they
// belonged to. To avoid counting too many, the count is capped at the largest number of replicas that any shard has, unless
// there is only one shard.
func parseNodes(text string) (peers []string, replicas census) {
	var myself string
	var most, shards int
	replaced := map[string]census{}  // masters without slots, by node ID
	followers := map[string]census{} // replicas, by their master's node ID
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
		case !strings.HasPrefix(address, ":") || strings.HasPrefix(address, "::"): // skip nodes whose host is unknown
			peers = append(peers, nodeAddress(address, ""))
		}
		node := nodeCensus(flags, fields[7])
		if master := fields[3]; master != "-" {
			followers[master] = followers[master].plus(node)
			most = max(most, followers[master].known)
		} else if len(fields) == 8 && fields[0] != myself {
			replaced[fields[0]] = node
		} else {
			shards++
		}
	}
	replicas = followers[myself]
	for id, node := range replaced {
		if node.present == 0 || followers[id].known > 0 { // a former master: it has failed, or still has replicas
			replicas = replicas.plus(node).plus(followers[id])
		}
	}
	if shards == 1 {
		most = replicas.known
	}
	return peers, census{
		known: min(replicas.known, most), present: min(replicas.present, most), healthy: min(replicas.healthy, most),
		following: followers[myself].following, proved: true,
	}
}

// nodeCensus returns the replica counts for a single node. A node counts as gone only if it has the flag "fail". Setting that flag takes a
// majority of the masters, so a master that is cut off keeps counting its replicas.
func nodeCensus(flags []string, link string) census {
	switch {
	case slices.Contains(flags, "fail"):
		return census{known: 1}
	case slices.Contains(flags, "fail?") || link != "connected":
		return census{known: 1, present: 1}
	}
	return census{known: 1, present: 1, healthy: 1, following: 1}
}
