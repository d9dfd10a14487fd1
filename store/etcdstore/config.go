package etcdstore

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/lookup"
)

const (
	// DefaultPrefix is the default of Config.Prefix.
	DefaultPrefix = "tenure/"
	// MaxPrefix is the longest prefix, in bytes, including the slash at its end.
	MaxPrefix = 1 << 10

	defaultDialTimeout = 5 * time.Second
	slowDialTimeout    = 10 * time.Second // replaces defaultDialTimeout in Open's second attempt
	defaultPort        = "2379"
)

// Config holds the settings for Open. Only Endpoints is required.
type Config struct {
	// Endpoints are the members of the cluster, as "host", "host:port", "http://host:port" or "https://host:port". The default port is
	// 2379. Open needs only one of them to respond. All must have the same scheme; the default is http, or https if TLS is not nil. With
	// https and a nil TLS, the system's certificate authorities are trusted.
	Endpoints []string
	// Prefix is prepended to all keys. A trailing slash is added if it is missing. The default is DefaultPrefix. Stores opened with the
	// same prefix share their data.
	Prefix string
	// Username and Password are the credentials for logging in to etcd. Errors never contain the password.
	Username string
	Password string `json:"-"`
	// PasswordFunc is an alternative to Password for a password that can change, such as one read from a file. It is called at every login,
	// with a context that ends when the login runs out of time. If it returns an error, the login fails, and the next request tries to log
	// in again.
	PasswordFunc func(context.Context) (string, error) `json:"-"`
	// TLS, if not nil, configures TLS, such as the certificate authorities and a client
	// certificate. Each server must have a certificate for the name in its endpoint; ServerName
	// is ignored.
	TLS *tls.Config `json:"-"`
	// Proxy returns the HTTP proxy to use for an endpoint, or nil for a direct connection. It works like the Proxy field of http.Transport,
	// with the endpoint as the request's URL. So http.ProxyURL sets a fixed proxy, and http.ProxyFromEnvironment obeys HTTP_PROXY,
	// HTTPS_PROXY and NO_PROXY. If Proxy is nil, the store connects directly and ignores those variables.
	Proxy func(*http.Request) (*url.URL, error) `json:"-"`
	// DialTimeout limits how long Open may take, in addition to its context. A single connection attempt takes at most three fifths of
	// DialTimeout, or 3 s if that is longer.
	//
	// If DialTimeout is 0, Open waits 5 s for an endpoint to respond, and tries for another 10 s if an endpoint timed out. Once one has
	// responded, Open may take 10 s more, or 35 s with a password, because a server that receives many concurrent logins needs time to
	// check them.
	DialTimeout time.Duration
	// ReadOnly opens the store for List and Watch only. Open then grants no lease and writes nothing, and the user needs only read
	// permission. So it works even while etcd is full or has no leader. All other requests fail with store.ErrUnsupported. Elections need a
	// store that can write.
	ReadOnly bool
	// Stale, if not nil, is called before List on a ReadOnly store returns data that may be stale. The error says why a fresh read failed.
	// See "Reading" in the package documentation.
	Stale func(error) `json:"-"`

	signing    time.Duration                                            // Open's time limit after the first response; 0 if DialTimeout covers everything
	connecting time.Duration                                            // TCP connect timeout; used only if longer than connectTimeout
	lookup     func(ctx context.Context, host string) ([]string, error) // DNS lookup; set by Open unless a test has set it
	names      *lookup.Resolver                                         // the resolver behind lookup, or nil
	trusting   func() *tls.Config                                       // returns TLS with the CA file's current contents; set only by OpenURL
}

// currentTLS returns the TLS configuration for a new connection, or nil for the default.
func (c Config) currentTLS() *tls.Config {
	if c.trusting != nil {
		return c.trusting()
	}
	return c.TLS.Clone()
}

// String describes the configuration without its secrets.
func (c Config) String() string {
	return fmt.Sprintf("etcd %s, prefix %q, user %q", strings.Join(c.Endpoints, ","), cmp.Or(c.Prefix, DefaultPrefix), c.Username)
}

// GoString is String, so that no verb of fmt prints the secrets.
func (c Config) GoString() string { return c.String() }

// complete returns the configuration with its defaults, or an error if it is not valid.
func (c Config) complete() (Config, error) {
	var err error
	c.Prefix, err = checkPrefix(c.Prefix)
	if err != nil {
		return c, err
	}
	c.Endpoints, err = checkEndpoints(c.Endpoints, c.TLS != nil)
	if err != nil {
		return c, err
	}
	switch {
	case c.Password != "" && c.PasswordFunc != nil:
		return c, fmt.Errorf("%w: etcd: both Password and PasswordFunc are set; set only one", store.ErrInvalid)
	case (c.Username == "") != (c.Password == "" && c.PasswordFunc == nil):
		return c, fmt.Errorf("%w: etcd: a user name and a password must be set together; set both or neither", store.ErrInvalid)
	case c.DialTimeout < 0:
		return c, fmt.Errorf("%w: etcd: the dial timeout is %v; it cannot be negative", store.ErrInvalid, c.DialTimeout)
	}
	if c.DialTimeout == 0 {
		c.DialTimeout, c.signing = defaultDialTimeout, callTimeout
		if c.Username != "" {
			c.signing = loginTimeout + defaultDialTimeout
		}
	}
	return c, nil
}

// scheme returns the scheme that all endpoints share. c must have been returned by complete.
func (c Config) scheme() string {
	scheme, _, _ := strings.Cut(c.Endpoints[0], "://")
	return scheme
}

func checkPrefix(prefix string) (string, error) {
	if prefix == "" {
		return DefaultPrefix, nil
	}
	if !strings.HasSuffix(prefix, "/") {
		prefix += "/"
	}
	switch {
	case len(prefix) > MaxPrefix:
		return "", fmt.Errorf("%w: etcd: the prefix is %d bytes, including its trailing slash; the limit is %d bytes", store.ErrInvalid, len(prefix), MaxPrefix)
	case strings.IndexByte(prefix, 0) >= 0:
		return "", fmt.Errorf("%w: etcd: prefix %q has a NUL byte; choose another prefix", store.ErrInvalid, prefix)
	}
	return prefix, nil
}

func checkEndpoints(endpoints []string, secure bool) ([]string, error) {
	if len(endpoints) == 0 {
		return nil, fmt.Errorf("%w: etcd: no endpoints; specify the addresses of the cluster's members as host:port", store.ErrInvalid)
	}
	scheme := ""
	var all []string
	for i, endpoint := range endpoints {
		u, err := parseEndpoint(endpoint, secure)
		if err != nil {
			// Report the endpoint's position, not its text, which may contain a password.
			return nil, fmt.Errorf("%w: etcd: endpoint %d of %d: %w", store.ErrInvalid, i+1, len(endpoints), err)
		}
		if scheme != "" && u.Scheme != scheme {
			return nil, fmt.Errorf("%w: etcd: the endpoints use both %s and %s; use the same scheme for all of them", store.ErrInvalid, scheme, u.Scheme)
		}
		scheme = u.Scheme
		all = append(all, u.String())
	}
	if secure && scheme == "http" {
		return nil, fmt.Errorf("%w: etcd: TLS is configured, but the endpoints use http, which is not encrypted; use https", store.ErrInvalid)
	}
	return all, nil
}

func parseEndpoint(endpoint string, secure bool) (*url.URL, error) {
	if !strings.Contains(endpoint, "://") {
		scheme := "http"
		if secure {
			scheme = "https"
		}
		endpoint = scheme + "://" + endpoint
	}
	u, err := url.Parse(endpoint)
	switch {
	case err != nil:
		return nil, errEndpoint
	case u.User != nil:
		return nil, errors.New("the URL includes a user name; use Config.Username and Config.Password")
	case u.Scheme == "etcd" || u.Scheme == "etcds":
		return nil, fmt.Errorf("the scheme is %q; want http or https, or call OpenURL for a store URL as used by the tenure command", u.Scheme)
	case u.Scheme != "http" && u.Scheme != "https":
		return nil, fmt.Errorf("the scheme is %q; want http or https", u.Scheme)
	case u.Hostname() == "" || u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "":
		return nil, errEndpoint
	}
	u.Path = ""
	if u.Port() == "" {
		u.Host = net.JoinHostPort(u.Hostname(), defaultPort)
	}
	return u, nil
}

var errEndpoint = errors.New("not an endpoint; want host:port, http://host:port or https://host:port")
