package embedded

import (
	"cmp"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"

	"google.golang.org/grpc"
)

// direct makes an etcd client ignore the proxy variables of the environment.
var direct = []grpc.DialOption{grpc.WithNoProxy()}

// environment guards the proxy variables. Package net/http reads them once per process, and for
// connections to its peers etcd uses nothing else.
var environment sync.Mutex

// bypassProxies makes etcd connect to its peers directly. Peers are "NAME=URL,...". Other
// parts of the process keep their environment, but from now on they reach these hosts
// directly as well.
func bypassProxies(peers string) {
	environment.Lock()
	defer environment.Unlock()
	const name = "NO_PROXY"
	before, set := os.LookupEnv(name)
	exempt := []string{cmp.Or(before, os.Getenv("no_proxy"))}
	for peer := range strings.SplitSeq(peers, ",") {
		_, address, _ := strings.Cut(peer, "=")
		if u, err := url.Parse(address); err == nil && u.Hostname() != "" {
			exempt = append(exempt, u.Hostname())
		}
	}
	_ = os.Setenv(name, strings.Join(exempt, ",")) // a name and a value without NUL bytes
	_ = proxyOf("http://peer.invalid")             // makes net/http read the variables
	if set {
		_ = os.Setenv(name, before)
	} else {
		_ = os.Unsetenv(name)
	}
}

// proxyOf returns the proxy through which etcd reaches a URL, or nil.
func proxyOf(address string) *url.URL {
	u, err := url.Parse(address)
	if err != nil {
		return nil
	}
	proxy, _ := http.ProxyFromEnvironment(&http.Request{URL: u}) // nil with an error
	return proxy
}

// warnOfProxies logs the peers that are still reached through a proxy. That happens if the
// process had used the variables before, or did not know all peers then.
func (s *Server) warnOfProxies() {
	for name, address := range s.peerURLs() {
		if proxy := proxyOf(address); proxy != nil {
			s.conf.Logger.Warn("a proxy of the environment stands between this server and a peer; add the peer's host to NO_PROXY, and restart this server",
				"server", s.conf.Name, "peer", name, "address", address, "proxy", proxy.Redacted())
		}
	}
}
