package embedded

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
)

// etcdServices are the gRPC services that etcd registers itself. Package grpc ends the process
// when a service is registered twice.
var etcdServices = []string{
	"etcdserverpb.Auth", "etcdserverpb.Cluster", "etcdserverpb.KV", "etcdserverpb.Lease", "etcdserverpb.Maintenance",
	"etcdserverpb.Watch", "grpc.health.v1.Health", "v3electionpb.Election", "v3lockpb.Lock",
}

// etcdPaths are the paths that etcd serves over HTTP, one for each subtree.
var etcdPaths = []string{
	"/debug/vars", "/health", "/livez", "/livez/serializable_read", "/metrics", "/readyz", "/readyz/serializable_read",
	"/v3/kv/range", "/version",
}

// checkServices refuses services that would replace one of etcd's.
func (c Config) checkServices() error {
	if c.ServiceRegister == nil {
		return nil
	}
	trial := grpc.NewServer()
	defer trial.Stop()
	c.ServiceRegister(trial)
	services := trial.GetServiceInfo()
	for _, name := range etcdServices {
		if _, ok := services[name]; ok {
			return invalid("ServiceRegister registers the gRPC service %s, which etcd has already; leave it out, or register yours under another name", name)
		}
	}
	return nil
}

// checkHandlers refuses handlers that would make etcd's multiplexer panic, or hide one of
// etcd's paths.
func (c Config) checkHandlers() error {
	mux := http.NewServeMux()
	mux.Handle("/", http.NotFoundHandler()) // etcd's own
	for _, path := range slices.Sorted(maps.Keys(c.UserHandlers)) {
		if path == "" || path[0] != '/' {
			return invalid("UserHandlers has a handler for %q; begin the path with a slash", path)
		}
		handler := c.UserHandlers[path]
		if f, ok := handler.(http.HandlerFunc); handler == nil || ok && f == nil {
			return invalid("UserHandlers has a nil handler for %s; give one, or leave the path out", path)
		}
		if path == "/" {
			return invalid("UserHandlers has a handler for /, where etcd answers; give each path of yours, or a common prefix")
		}
		if err := handle(mux, path, handler); err != nil {
			return invalid("UserHandlers: %w", err)
		}
		for _, taken := range etcdPaths {
			req := &http.Request{Method: http.MethodGet, URL: &url.URL{Path: taken}}
			if _, pattern := mux.Handler(req); pattern != "/" {
				return invalid("UserHandlers has a handler for %s, which would hide %s of etcd; choose another path", path, taken)
			}
		}
	}
	return nil
}

// apis are the gRPC servers that etcd has started.
type apis struct {
	mu      sync.Mutex
	all     []*grpc.Server
	stopped bool
}

// register returns the function that adds the program's own services to a gRPC server.
func (a *apis) register(own func(*grpc.Server)) func(*grpc.Server) {
	return func(s *grpc.Server) {
		a.mu.Lock()
		a.all = append(a.all, s)
		stopped := a.stopped
		a.mu.Unlock()
		if own != nil {
			own(s)
		}
		if stopped { // etcd starts its gRPC servers in the background, after it has become ready
			s.Stop()
		}
	}
}

// answerTime is how long requests may take to end once their contexts have ended.
const answerTime = 2 * time.Second

// stop ends all requests, and returns when they have ended. It has to come before the end of etcd, which
// panics if it answers a request from a closed database.
func (a *apis) stop() {
	a.mu.Lock()
	all := a.all
	a.stopped = true
	a.mu.Unlock()
	var ending sync.WaitGroup
	for _, s := range all {
		ending.Go(s.Stop)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		ending.Wait()
	}()
	select {
	case <-ended:
	case <-time.After(answerTime): // a service of the program does not end
	}
}

// handle is mux.Handle, but returns an error instead of a panic.
func handle(mux *http.ServeMux, path string, handler http.Handler) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
		}
	}()
	mux.Handle(path, handler)
	return nil
}
