//go:build unix

package managerlead

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
	"sync"
	"syscall"
	"time"

	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// virtualCluster keeps Leases as an API server does, in virtual time. It allows everything.
type virtualCluster struct {
	mu      sync.Mutex
	leases  map[string]*coordination.Lease
	version int
	changed chan struct{} // closed and replaced by each write
}

func newVirtualCluster() *virtualCluster {
	return &virtualCluster{leases: map[string]*coordination.Lease{}, changed: make(chan struct{})}
}

// outage is a fault of the path to the API server.
type outage struct {
	refuses bool
	latency time.Duration // of each request; 0: requests hang until the end
	end     time.Time
}

// link is the path of one replica to a cluster.
type link struct {
	*virtualCluster
	mu     sync.Mutex
	outage outage
}

func (l *link) fail(o outage) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.outage = o
}

func (l *link) RoundTrip(r *http.Request) (*http.Response, error) {
	l.mu.Lock()
	o := l.outage
	l.mu.Unlock()
	takes := 2 * time.Millisecond
	switch left := time.Until(o.end); {
	case left <= 0:
	case o.refuses:
		return nil, syscall.ECONNREFUSED
	case o.latency > 0:
		takes = o.latency
	default:
		takes += left
	}
	if !retry.Sleep(r.Context(), takes/2) {
		return nil, r.Context().Err()
	}
	answer := &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}}
	if r.URL.Query().Has("watch") {
		answer.Body = l.watch(r)
		return answer, nil
	}
	object, refusal := l.serve(r)
	if refusal != nil {
		refusal.ErrStatus.TypeMeta = meta.TypeMeta{APIVersion: "v1", Kind: "Status"}
		object, answer.StatusCode = refusal.ErrStatus, int(refusal.ErrStatus.Code)
	}
	text, err := json.Marshal(object)
	answer.Body = io.NopCloser(bytes.NewReader(text))
	if !retry.Sleep(r.Context(), takes/2) {
		return nil, r.Context().Err()
	}
	return answer, err
}

func selected(r *http.Request) string {
	return strings.TrimPrefix(r.URL.Query().Get("fieldSelector"), "metadata.name=")
}

func (c *virtualCluster) serve(r *http.Request) (any, *apierrors.StatusError) {
	if !strings.Contains(r.URL.Path, "/leases") { // an Event, or a question about a right
		return map[string]any{"status": map[string]any{"allowed": true}}, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	name, sent := path.Base(r.URL.Path), &coordination.Lease{}
	if r.Method == http.MethodPost || r.Method == http.MethodPut {
		body, _ := io.ReadAll(r.Body) // it is in memory
		if _, _, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, sent); err != nil {
			return nil, apierrors.NewBadRequest(err.Error())
		}
		name = sent.Name
	}
	found, resource := c.leases[name], coordination.Resource("leases")
	switch {
	case name == "leases":
		list := coordination.LeaseList{ResourceVersion: fmt.Sprint(c.version)}
		if l := c.leases[selected(r)]; l != nil {
			list.Items = append(list.Items, *l)
		}
		return list, nil
	case r.Method == http.MethodPost && found != nil:
		return nil, apierrors.NewAlreadyExists(resource, name)
	case r.Method == http.MethodPost:
	case found == nil:
		return nil, apierrors.NewNotFound(resource, name)
	case r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "as=Table"):
		return meta.Table{ResourceVersion: found.ResourceVersion}, nil
	case r.Method == http.MethodGet:
		return found, nil
	case r.Method == http.MethodDelete:
		delete(c.leases, name)
		return found, nil
	case sent.ResourceVersion != found.ResourceVersion:
		return nil, apierrors.NewConflict(resource, name, nil)
	}
	c.version++
	sent.TypeMeta = meta.TypeMeta{APIVersion: "coordination.k8s.io/v1", Kind: "Lease"}
	sent.ResourceVersion, sent.UID = fmt.Sprint(c.version), types.UID(name)
	c.leases[name] = sent
	close(c.changed)
	c.changed = make(chan struct{})
	return sent, nil
}

func (c *virtualCluster) lease(name string) (*coordination.Lease, <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leases[name], c.changed
}

// watch sends each state of one Lease, until the request ends.
func (c *virtualCluster) watch(r *http.Request) io.ReadCloser {
	out, in := io.Pipe()
	context.AfterFunc(r.Context(), func() { in.CloseWithError(io.EOF) })
	go func() {
		var last *coordination.Lease
		for r.Context().Err() == nil {
			now, changed := c.lease(selected(r))
			if now != last && json.NewEncoder(in).Encode(map[string]any{"type": "MODIFIED", "object": now}) != nil {
				return
			}
			last = now
			select {
			case <-changed:
			case <-r.Context().Done():
			}
		}
	}()
	return out
}
