package bench

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

var nameServers = []string{"127.0.0.2", "127.0.0.3"}

// slowHost is the network namespace in which the candidates of one day run.
type slowHost struct {
	slowDay
	*nettest.Host
	ways sync.Map // by port
}

// way leads one candidate to its store: through the name servers, the mirror, a proxy, and on some days a gateway of HTTP.
// It has a port and a host name of its own, so candidates share no lookup and no connection. It is healthy until spoil.
type way struct {
	url      string
	proxy    *testenv.Proxy
	sick     atomic.Bool
	requests atomic.Int64 // that have reached the gateway

	mu   sync.Mutex
	dice *rand.Rand // a day uses it either in draws, or to disturb
}

func (w *way) draws(percent int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return percent > 0 && w.dice.IntN(100) < percent
}

func newSlowHost(t *testing.T, day slowDay) *slowHost {
	host, err := nettest.New(t).Add("slow")
	testenv.Check(t, err)
	h := &slowHost{slowDay: day, Host: host}
	mirror, err := h.Mirror(func(from, to int) (time.Duration, bool) {
		if w := cmp.Or(h.sickWay(from), h.sickWay(to)); w != nil {
			return h.delay, w.draws(h.loss)
		}
		return 0, false
	})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, mirror)
	for i, address := range nameServers {
		var conn net.PacketConn
		h.Do(func() { conn, err = net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(address), Port: 53}) })
		testenv.Check(t, err)
		background(t, func() { h.serveNames(conn, i < h.silent) })
		testenv.CloseAtEnd(t, conn)
	}
	return h
}

// background calls f in a goroutine, for which the end of the test waits.
func background(t *testing.T, f func()) {
	var running sync.WaitGroup
	running.Go(f)
	t.Cleanup(running.Wait)
}

func (h *slowHost) sickWay(port int) *way {
	if w, ok := h.ways.Load(port); ok && w.(*way).sick.Load() {
		return w.(*way)
	}
	return nil
}

// serveNames answers the names PORT.test until conn closes. Only days that harm packets pay for the mirror.
func (h *slowHost) serveNames(conn net.PacketConn, silent bool) {
	const header, typeA = 12, 1
	address := netip.MustParseAddr(nettest.Near)
	if h.loss > 0 || h.delay > 0 {
		address = netip.MustParseAddr(nettest.Far)
	}
	for query := make([]byte, 1500); ; {
		_, from, err := conn.ReadFrom(query)
		if err != nil {
			return
		}
		question := query[header:][:bytes.IndexByte(query[header:], 0)+5] // the name, its type and its class
		if port, _ := strconv.Atoi(string(question[1:][:question[0]])); silent && h.sickWay(port) != nil {
			continue
		}
		reply := slices.Concat(query[:2], []byte{0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, question)
		if question[len(question)-3] == typeA {
			reply[7] = 1 // the number of answers
			reply = slices.Concat(reply, []byte{0xc0, header, 0, typeA, 0, 1, 0, 0, 0, 5, 0, 4}, address.AsSlice())
		}
		_, _ = conn.WriteTo(reply, from) // the client asks again
	}
}

func (h *slowHost) newWay(t *testing.T, s *storeenv.Store, seed int) *way {
	w, target := &way{dice: rand.New(rand.NewPCG(1, uint64(seed)))}, addrOf(s)
	if h.needsHTTP() {
		target = h.gateway(t, s, w)
	}
	w.proxy = testenv.Own(t, func(context.Context) (p *testenv.Proxy, err error) {
		h.Do(func() { p, err = testenv.NewProxyAt(nettest.Near, "tcp://"+target) })
		return p, err
	})
	port := int(netip.MustParseAddrPort(w.proxy.Addr).Port())
	h.ways.Store(port, w)
	addr := fmt.Sprintf("%d.test:%[1]d", port)
	w.url = strings.Replace(s.URL, addrOf(s), addr, 1)
	if kube, ok := s.Server.(*kubetest.Server); ok {
		file := filepath.Join(t.TempDir(), "kubeconfig")
		testenv.Check(t, kube.ConfigAt("https://"+addr, file, kubetest.Admin))
		conf, err := clientcmd.LoadFromFile(file)
		testenv.Check(t, err)
		conf.Clusters["test"].TLSServerName = "kubernetes"
		testenv.Check(t, clientcmd.WriteToFile(*conf, file))
		w.url = "kube://default/" + s.Name + "?kubeconfig=" + url.QueryEscape(file)
	}
	return w
}

// spoil begins the day on a way. It lasts until the end of the test.
func (h *slowHost) spoil(t *testing.T, w *way) {
	w.sick.Store(true)
	if h.disturb != nil {
		background(t, func() { h.disturb(t.Context(), w.proxy, w.dice) })
	}
}

// gateway returns the address of a proxy that fails or delays requests. Unlike storeenv's, it keeps the TLS and HTTP/2 of Kubernetes.
func (h *slowHost) gateway(t *testing.T, s *storeenv.Store, w *way) string {
	target := &url.URL{Scheme: "http", Host: addrOf(s)}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(reply http.ResponseWriter, r *http.Request) {
		w.requests.Add(1)
		if w.sick.Load() && h.status != 0 && w.draws(50) {
			if h.status == http.StatusTooManyRequests && s.Kind == storeenv.Kube {
				reply.Header().Set("Retry-After", "1")
			}
			http.Error(reply, http.StatusText(h.status), h.status)
			return
		}
		if w.sick.Load() && r.Method != http.MethodGet {
			drain(r.Context(), h.write)
		}
		proxy.ServeHTTP(reply, r)
	}))
	server.Config.ErrorLog = proxy.ErrorLog
	t.Cleanup(server.Close)
	if kube, ok := s.Server.(*kubetest.Server); ok {
		cert, err := tls.LoadX509KeyPair(kube.CA, kube.File("apiserver.key"))
		testenv.Check(t, err)
		proxy.Transport, err = rest.TransportFor(kubeConfig(s, target.Host))
		testenv.Check(t, err)
		target.Scheme, server.EnableHTTP2, server.TLS = "https", true, &tls.Config{Certificates: []tls.Certificate{cert}}
		server.StartTLS()
	} else {
		server.Start()
	}
	return server.Listener.Addr().String()
}
