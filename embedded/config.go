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
	// Name is the name of this server. It is unique in the cluster, and the same at every
	// start: up to 64 letters, digits, "-", "_" and ".".
	Name string
	// Dir is the server's data directory. Nothing else may use it. It is created if it is
	// missing. At the first start the configuration decides which cluster the server belongs
	// to. Later starts take that from the data.
	Dir string
	// Adopt takes over the data of an etcd server that has stopped, if Dir has such data. See
	// the package documentation. It may stay set for later starts.
	Adopt bool

	// Peers are the servers of a new cluster, including this one: the name of each, and the
	// address ("host:port") at which the others reach it. Start all servers with the same list.
	// Without Peers and Join the server is a cluster of one.
	Peers map[string]string
	// Join has the Client addresses of servers of a running cluster, which a new server joins.
	// At least one of them must answer.
	Join []string
	// Replaces is the name of the server whose place a server without data takes. The old server is
	// removed from the cluster for good. A rebuilt host gives its own name. The server finds the
	// cluster through Join, or else through Peers.
	Replaces string

	// Client is the address ("host:port") at which clients reach this server. Default
	// 127.0.0.1:2379.
	Client string
	// Peer is the address at which the other servers reach this one. The default is its address
	// in Peers. It is required for a server that joins a cluster, and for a server without
	// Peers that others will join. A cluster of one may get or change it at any start.
	Peer string
	// ListenClient and ListenPeer are the addresses to listen on. They default to Client and
	// Peer. If the host there is a name other than localhost, the server listens on all
	// interfaces.
	ListenClient, ListenPeer string
	// ListenPlain is a second address to listen on for clients, on the loopback interface and
	// without TLS. It keeps the clients of this host working when a server gets ClientTLS.
	ListenPlain string

	// ClientTLS and PeerTLS enable TLS for clients and for peers, if they name files.
	ClientTLS, PeerTLS TLS
	// Insecure allows the server to listen on other interfaces than loopback without requiring
	// certificates from clients and peers. Anyone who can reach such a server can read and
	// write everything. The server logs a warning with each such address.
	Insecure bool

	// ElectionTimeout is how long the servers wait for a heartbeat of etcd's leader before they
	// elect another. It must be the same on all servers. Default 1 s, at least 100 ms, at most
	// 50 s. The shortest TTL of a session is 1.5 times the ElectionTimeout, rounded up to
	// seconds.
	ElectionTimeout time.Duration
	// Retention is how long the history of changes is kept. A watch that broke off needs it to
	// continue where it stopped. Default 5 min, at least 1 min.
	Retention time.Duration
	// Quota is the size of the database, in bytes, above which the servers accept no more
	// writes. Default 2 GiB.
	Quota int64
	// Priority, if positive, moves etcd's leadership to this server from a server with a lower
	// priority. See Server.SetPriority.
	Priority int

	// ServiceRegister adds gRPC services, and UserHandlers adds HTTP handlers by their path, to
	// those of etcd at the address for clients. They mean the same as in etcd's embed.Config.
	//
	// Every client that can reach the server can call them, with the certificate that ClientTLS
	// requires. Calls may arrive before Start returns. Long calls, such as streams, should end
	// when Done is closed: Close waits up to 10 s for them.
	//
	// ServiceRegister is called more than once, first to check the names: etcd has services of
	// its own, such as grpc.health.v1.Health. A path begins with a slash. These paths belong to
	// etcd: /, /debug/vars, /health, /livez, /metrics, /readyz, /v3/ and /version.
	ServiceRegister func(*grpc.Server)      `json:"-"`
	UserHandlers    map[string]http.Handler `json:"-"`

	// Logger gets state changes at Info, failures at Warn, and everything that etcd logs at
	// Debug. By default nothing is logged.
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
		return c, invalid("an election timeout of %v; it is %v to %v", c.ElectionTimeout, minElection, maxElection)
	case c.Retention < minRetention:
		return c, invalid("a retention of %v; the shortest is %v", c.Retention, minRetention)
	case c.Quota < minQuota:
		return c, invalid("a quota of %d bytes; the least is %d", c.Quota, minQuota)
	case c.ListenPlain != "" && !loopback(c.ListenPlain):
		return c, invalid("the plain listening address %q; want one of the loopback interface, such as %s", c.ListenPlain, defaultClient)
	case len(c.Peers) > 0 && len(c.Join) > 0:
		return c, invalid("both the peers of a new cluster and a running one to join; give one of them")
	case c.Replaces != "" && len(c.Join) == 0 && len(c.Peers) < 2:
		return c, invalid("replaces server %q, and joins no cluster; name servers of the cluster to join (--join), or its peers (--peers)", c.Replaces)
	}
	if err := c.checkPeers(); err != nil {
		return c, err
	}
	c.Peer = cmp.Or(c.Peer, c.Peers[c.Name])
	if len(c.Join) > 0 && c.Peer == "" {
		return c, invalid("joins a cluster without an address for its peers; give the one at which they reach this server (--peer)")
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
		if a.address == "" { // it is optional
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
		return invalid("the peers are %s, and this server is %q; its own name must be among them", sortedNames(c.Peers), c.Name)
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
		return invalid("the peer address is %s, and %s among the peers; give it once", c.Peer, c.Peers[c.Name])
	}
	return nil
}

// exposure is an address at which other hosts need no certificate. Its side is "client" or "peer".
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
		return invalid("%v; give TLS files with a CA that has signed their certificates (--%s-cert, --%[2]s-key, --%[2]s-ca), "+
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
		return invalid("a %s of %d bytes; the limit is %d", what, len(name), maxName)
	case strings.ContainsFunc(name, func(r rune) bool { return !ok(r) }):
		return invalid("the %s %q; want letters, digits, \"-\", \"_\" and \".\"", what, name)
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
		return invalid("other hosts cannot reach the %s %q: give the address of this host, and use this one to listen on", what, address)
	case !advertised && host != "" && host != "localhost" && ip == nil:
		return invalid("the %s %q is a name; give the address of one of this host's interfaces to listen on", what, address)
	}
	return nil
}

// ErrInvalid: the configuration cannot be used.
var ErrInvalid = errors.New("embedded: invalid configuration")

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrInvalid}, args...)...)
}
