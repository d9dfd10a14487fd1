package kubestore

import (
	"fmt"
	"maps"
	"strings"
	"sync"

	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/tenure-go/tenure/store/regstore"
)

// Metadata holds labels and annotations to set on every Lease that a store writes. The store never removes a label or an annotation. Keys
// must not begin with "tenure-go.github.io/".
type Metadata struct {
	// Labels must be valid Kubernetes labels.
	Labels map[string]string
	// Annotations may total 8 KiB. The store needs the rest of the annotation space for its state.
	Annotations map[string]string
}

const (
	ownPrefix      = "tenure-go.github.io/"
	managedBy      = "app.kubernetes.io/managed-by"
	annotationRoom = 8 << 10
)

func (m Metadata) validate() error {
	for key, value := range m.Labels {
		//nolint:staticcheck // the replacement is missing in the oldest supported client-go
		if wrong := append(wrongKey(key), validation.IsValidLabelValue(value)...); len(wrong) > 0 {
			return fmt.Errorf("invalid label %q: %s", key, wrong[0])
		}
	}
	size := 0
	for key, value := range m.Annotations {
		if wrong := wrongKey(strings.ToLower(key)); len(wrong) > 0 { // the API server also lowercases the key to validate it
			return fmt.Errorf("invalid annotation %q: %s", key, wrong[0])
		}
		size += len(key) + len(value)
	}
	if size > annotationRoom {
		return fmt.Errorf("the annotations total %d bytes; the limit is %d bytes", size, annotationRoom)
	}
	return nil
}

func wrongKey(key string) []string {
	if strings.HasPrefix(key, ownPrefix) {
		return []string{"the store itself uses the prefix " + ownPrefix + ": choose another one"}
	}
	//nolint:staticcheck // the replacement is missing in the oldest supported client-go
	return validation.IsQualifiedName(key)
}

// merged returns a new map with the entries of all the given maps. For duplicate keys, the later map wins.
func merged(all ...map[string]string) map[string]string {
	sum := map[string]string{}
	for _, m := range all {
		maps.Copy(sum, m)
	}
	return sum
}

// maxCached bounds the number of entries in the caches of the types known and holders. They would otherwise grow forever, because a client
// does not learn when others delete a Lease that it doesn't watch.
const maxCached = 1024

// known caches the metadata of the latest version of each Lease that this client has seen. An update replaces the whole object, so it must
// include the labels and other metadata that others have added. A patch would avoid that, but needs an extra permission.
//
// The metadata of a given version never changes, so an entry is never wrong. A cache miss only costs a read.
type known struct {
	mu     sync.Mutex
	leases map[string]versioned
}

type versioned struct {
	version regstore.Version
	meta.ObjectMeta
}

// note caches the metadata of l. If onlyNewer is set, it does not replace the same or a later version. Watches set onlyNewer, because their
// events can lag behind the responses to our own requests.
func (k *known) note(l *coordination.Lease, onlyNewer bool) {
	m := l.ObjectMeta
	m.ManagedFields, m.Annotations = nil, maps.Clone(m.Annotations)
	delete(m.Annotations, valueKey)
	k.mu.Lock()
	defer k.mu.Unlock()
	if onlyNewer && number(k.leases[l.Name].version) >= number(versionOf(l)) {
		return
	}
	if k.leases == nil || len(k.leases) >= maxCached {
		k.leases = map[string]versioned{}
	}
	k.leases[l.Name] = versioned{versionOf(l), m}
}

func (k *known) forget(name string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.leases, name)
}

// at returns the cached metadata of a Lease at version. The caller must not modify its maps and slices.
func (k *known) at(name string, version regstore.Version) (meta.ObjectMeta, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	m, ok := k.leases[name]
	return m.ObjectMeta, ok && m.version == version
}
