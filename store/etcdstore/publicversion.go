package etcdstore

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/redial"
)

// publicVersion asks a server for its version over HTTP, which needs no permissions. It returns "" if the server does not report it: HTTP
// may be served at another address, or not at all.
func publicVersion(ctx context.Context, endpoint string, conf Config) string {
	page, _ := publicPage(ctx, endpoint+"/version", conf, 1<<10)
	return versionIn(strings.NewReader(page))
}

// Now returns the time on one of the servers; see [store.Now]. The gRPC API does not tell the time, so Now takes it from the response to an
// HTTP request. A store that was made by [New] does not support Now.
func (s *Store) Now(ctx context.Context) (time.Time, error) {
	conf := s.servers.conf
	if conf.Endpoints == nil {
		return time.Time{}, fmt.Errorf("%w: etcd: the time cannot be read through the program's own client: use Open", store.ErrUnsupported)
	}
	endpoints := s.client.Endpoints()
	for range endpoints {
		i := s.clockEndpoint.Load()
		attempt, cancel := context.WithTimeout(ctx, defaultDialTimeout)
		_, header := publicPage(attempt, endpoints[int(i)%len(endpoints)]+"/version", conf, 1<<10)
		cancel()
		if now, err := redial.DateIn(header); err == nil {
			return now, nil
		}
		s.clockEndpoint.CompareAndSwap(i, i+1)
		if ctx.Err() != nil {
			return time.Time{}, ctx.Err()
		}
	}
	return time.Time{}, unavailable("no endpoint reports its time over HTTP")
}

// publicPage fetches url over HTTP and returns up to limit bytes of the body, and the header. Both are empty after any error.
func publicPage(ctx context.Context, url string, conf Config, limit int64) (string, http.Header) {
	if conf.Endpoints == nil {
		return "", nil // the store came from New, so we don't know the client's TLS or proxy settings
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return "", nil
	}
	dialer := newDialer(conf) // connect the same way as the store does
	client := &http.Client{
		Transport: &http.Transport{
			DialContext:       func(ctx context.Context, _, address string) (net.Conn, error) { return dialer.dial(ctx, address) },
			TLSClientConfig:   conf.currentTLS(),
			DisableKeepAlives: true,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	res, err := client.Do(req)
	if err != nil {
		return "", nil
	}
	defer func() { _ = res.Body.Close() }() // only read, so the error doesn't matter
	page, err := io.ReadAll(io.LimitReader(res.Body, limit))
	if err != nil {
		return "", nil
	}
	return string(page), res.Header
}

// versionIn returns the version in a response from /version, or "" if there is no valid one.
func versionIn(body io.Reader) string {
	var says struct {
		Server string `json:"etcdserver"`
	}
	if err := json.NewDecoder(body).Decode(&says); err != nil {
		return ""
	}
	if _, ok := parseVersion(says.Server); !ok {
		return ""
	}
	return says.Server
}
