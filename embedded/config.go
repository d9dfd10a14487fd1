package embedded

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"google.golang.org/grpc"
)

// Config is the configuration of a server. Name and Dir are required.
type Config struct {
	// Name is the name of this server: up to 64 letters, digits, "-", "_" and ".". It must be unique in the cluster, and must not change
	// between starts.
	Name string
	// Dir is the server's data directory, which nothing else may use. It is created if it is missing. On the first start, the configuration
	// determines which cluster the server belongs to. After that, the data does.
	Dir string
	// Adopt allows the server to take over the data that a stopped etcd server has left in Dir. See the package documentation. It may stay
	// set for later starts.
	Adopt bool

	// Peers lists the servers of a new cluster, including this one. It maps each name to the address ("host:port") at which the others
	// reach that server. Start all servers with the same list. Without Peers and Join, the server forms a single-server cluster.
	Peers map[string]string
	// Join makes a new server join a running cluster. It lists the Client addresses of that cluster's servers, at least one of which must
	// answer.
	Join []string
	// Replaces names an old server for this server to replace. It applies only if this server has no data. The old server is permanently
	// removed from the cluster. On a rebuilt host, use the server's own name. The server finds the cluster through Join, or else through
	// Peers.
	Replaces string

	// Client is the address ("host:port") at which clients reach this server. Default
	// 127.0.0.1:2379.
	Client string
	// Peer is the address at which the other servers reach this one. The default is its address in Peers. It is required for a server that
	// joins a cluster, and for a server without Peers that others will join. A single-server cluster may set or change it at any start.
	Peer string
	// ListenClient and ListenPeer are the addresses to listen on. They default to Client and Peer, except that a host name other than
	// localhost makes the server listen on all interfaces.
	ListenClient, ListenPeer string
	// ListenPlain is an additional loopback address on which the server accepts clients without TLS. It keeps local clients working when
	// you turn on ClientTLS.
	ListenPlain string

	// ClientTLS and PeerTLS, if set, enable TLS for clients and for peers.
	ClientTLS, PeerTLS TLS
	// Insecure allows the server to listen on non-loopback interfaces without requiring certificates from clients and peers. Anyone who can
	// reach such a server can read and write everything. The server logs a warning for each such address.
	Insecure bool
	// SameUser makes a server on Linux refuse the gRPC requests of all local users but its own and root. It has no effect with ClientTLS or
	// Insecure.
	SameUser bool

	// ElectionTimeout is how long the servers wait for a heartbeat from etcd's leader before they elect another. It must be the same on all
	// servers. Default 1 s, at least 100 ms, at most 50 s. A session's minimum TTL is 1.5 times the ElectionTimeout, rounded up to whole
	// seconds.
	ElectionTimeout time.Duration
	// Retention is how long the history of changes is kept. An interrupted watch needs the history to resume where it stopped. Default 5
	// min, at least 1 min.
	Retention time.Duration
	// Quota is the database size, in bytes, above which the servers reject writes. Default 2 GiB.
	Quota int64
	// Priority, if positive, moves etcd's leadership to this server from a server with a lower
	// priority. See Server.SetPriority.
	Priority int

	// ServiceRegister adds gRPC services, and UserHandlers adds HTTP handlers by path, to what etcd serves on the client address. They work
	// as in etcd's embed.Config.
	//
	// Any client that can reach the server, and has the certificate that ClientTLS requires, can call them. Calls may arrive before Start
	// returns. Close cancels the contexts of all gRPC calls, and waits up to 2 s for them to return. Long calls, such as streams, should
	// end when Done is closed.
	//
	// ServiceRegister is called more than once. The first call checks for name conflicts with etcd's own services, such as
	// grpc.health.v1.Health. A path must begin with a slash. These paths are reserved for etcd: /, /debug/vars, /health, /livez, /metrics,
	// /readyz, /v3/ and /version.
	ServiceRegister func(*grpc.Server)      `json:"-"`
	UserHandlers    map[string]http.Handler `json:"-"`

	// Logger receives state changes at level Info, and failures at Warn. Etcd's own messages are logged at Debug, or at Error if they are
	// fatal. By default nothing is logged.
	Logger *slog.Logger
}

const (
	defaultClient    = "127.0.0.1:2379"
	defaultElection  = time.Second
	defaultRetention = 5 * time.Minute
	defaultQuota     = 2 << 30

	minElection  = 100 * time.Millisecond
	maxElection  = 50 * time.Second
	minRetention = time.Minute
	minQuota     = 16 << 20
	maxName      = 64
)

// complete checks a configuration and fills in the defaults.
func (c Config) complete() (Config, error) {
	if err := checkName("name", c.Name); err != nil {
		return c, err
	}
	c.Client = cmp.Or(c.Client, defaultClient)
	c.ElectionTimeout = cmp.Or(c.ElectionTimeout, defaultElection)
	c.Retention = cmp.Or(c.Retention, defaultRetention)
	c.Quota = cmp.Or(c.Quota, defaultQuota)
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	switch {
	case c.Dir == "":
		return c, invalid("no data directory; name one that nothing else uses (--data)")
	case c.ElectionTimeout < minElection || c.ElectionTimeout > maxElection:
		return c, invalid("an election timeout of %v is out of range; it must be from %v to %v", c.ElectionTimeout, minElection, maxElection)
	case c.Retention < minRetention:
		return c, invalid("a retention of %v is too short; the shortest is %v", c.Retention, minRetention)
	case c.Quota < minQuota:
		return c, invalid("a quota of %d bytes is too small; the minimum is %d bytes", c.Quota, minQuota)
	case c.ListenPlain != "" && !loopback(c.ListenPlain):
		return c, invalid("the plain listening address %q must be a loopback address, such as %s", c.ListenPlain, defaultClient)
	case len(c.Peers) > 0 && len(c.Join) > 0:
		return c, invalid("a list of peers (for a new cluster) and a running cluster to join are both set; set only one of them")
	case c.Replaces != "" && len(c.Join) == 0 && len(c.Peers) < 2:
		return c, invalid("replacing server %q requires a cluster to join; name its servers (--join) or its peers (--peers)", c.Replaces)
	}
	if err := c.checkPeers(); err != nil {
		return c, err
	}
	c.Peer = cmp.Or(c.Peer, c.Peers[c.Name])
	if len(c.Join) > 0 && c.Peer == "" {
		return c, invalid("joining a cluster requires a peer address; set the address at which the others reach this server (--peer)")
	}
	c.ListenClient, c.ListenPeer = cmp.Or(c.ListenClient, listenAt(c.Client)), cmp.Or(c.ListenPeer, listenAt(c.Peer))
	for _, a := range []struct {
		what, address string
		advertised    bool
	}{
		{"client address", c.Client, true}, {"client listening address", c.ListenClient, false},
		{"peer address", c.Peer, true}, {"peer listening address", c.ListenPeer, false},
		{"plain listening address", c.ListenPlain, false},
	} {
		if a.address == "" { // optional and not set
			continue
		}
		if err := checkAddress(a.what, a.address, a.advertised); err != nil {
			return c, err
		}
	}
	if err := c.ClientTLS.check("client", false); err != nil {
		return c, err
	}
	if err := c.PeerTLS.check("peer", true); err != nil {
		return c, err
	}
	if err := c.checkServices(); err != nil {
		return c, err
	}
	if err := c.checkHandlers(); err != nil {
		return c, err
	}
	return c, c.checkExposure()
}

// listenAt returns the address to listen on for an advertised address.
func listenAt(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || host == "localhost" || net.ParseIP(host) != nil {
		return address
	}
	return net.JoinHostPort("0.0.0.0", port)
}

func (c Config) checkPeers() error {
	if len(c.Peers) == 0 {
		return nil
	}
	if _, ok := c.Peers[c.Name]; !ok {
		return invalid("the peers are %s, but this server is %q; its own name must be among them", sortedNames(c.Peers), c.Name)
	}
	seen := map[string]string{}
	for name, address := range c.Peers {
		if err := checkName("name of a peer", name); err != nil {
			return err
		}
		if err := checkAddress("address of peer "+name, address, true); err != nil {
			return err
		}
		if other, ok := seen[address]; ok {
			return invalid("peers %s and %s have the same address, %s", min(name, other), max(name, other), address)
		}
		seen[address] = name
	}
	if c.Peer != "" && c.Peer != c.Peers[c.Name] {
		return invalid("the peer address is %s, but the list of peers says %s; set it in only one place", c.Peer, c.Peers[c.Name])
	}
	return nil
}

// exposure is a listening address that other hosts can use without a certificate. side is "client" or "peer".
type exposure struct{ side, address string }

func (c Config) exposures() (all []exposure) {
	if !loopback(c.ListenClient) && c.ClientTLS.CA == "" {
		all = append(all, exposure{"client", c.ListenClient})
	}
	if c.ListenPeer != "" && !loopback(c.ListenPeer) && c.PeerTLS.CA == "" {
		all = append(all, exposure{"peer", c.ListenPeer})
	}
	return all
}

func (e exposure) String() string {
	text := fmt.Sprintf("listens for %ss at %s", e.side, e.address)
	if host, _, _ := net.SplitHostPort(e.address); host == "" || net.ParseIP(host).IsUnspecified() {
		text += fmt.Sprintf(" (all interfaces; --listen-%s chooses one)", e.side)
	}
	return text + ", where anybody could write"
}

// checkExposure refuses to serve other hosts without certificates, unless Insecure allows it.
func (c Config) checkExposure() error {
	if all := c.exposures(); len(all) > 0 && !c.Insecure {
		return invalid("%v; require certificates by setting TLS files, including a CA (--%s-cert, --%[2]s-key, --%[2]s-ca), "+
			"or allow it as insecure (--insecure)", all[0], all[0].side)
	}
	return nil
}

func (c Config) warnOfExposure() {
	for _, e := range c.exposures() {
		c.Logger.Warn(e.String(), "server", c.Name)
	}
}

func loopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

func checkName(what, name string) error {
	ok := func(r rune) bool {
		return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("-_.", r)
	}
	switch {
	case name == "":
		return invalid("no %s; choose one that no other server of the cluster has", what)
	case len(name) > maxName:
		return invalid("the %s has %d bytes; the limit is %d bytes", what, len(name), maxName)
	case strings.ContainsFunc(name, func(r rune) bool { return !ok(r) }):
		return invalid("the %s %q may contain only letters, digits, \"-\", \"_\" and \".\"", what, name)
	}
	return nil
}

func checkAddress(what, address string, advertised bool) error {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return invalid("invalid %s %q: want host:port", what, address)
	}
	if n, err := net.LookupPort("tcp", port); err != nil || n == 0 {
		return invalid("the %s %q has no port; want host:port", what, address)
	}
	ip := net.ParseIP(host)
	switch {
	case advertised && (host == "" || ip != nil && ip.IsUnspecified()):
		return invalid("other hosts cannot reach the %s %q: use this host's real address; a wildcard address is only for listening", what, address)
	case !advertised && host != "" && host != "localhost" && ip == nil:
		return invalid("the %s %q is a host name; use the IP address of one of this host's interfaces to listen on", what, address)
	}
	return nil
}

// ErrInvalid means that the configuration cannot be used.
var ErrInvalid = errors.New("embedded: invalid configuration")

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrInvalid}, args...)...)
}
