package kubestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"runtime/debug"
	"strings"

	coordination "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/api/validation"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/transport"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/recheck"
	"github.com/tenure-go/tenure/store/internal/redial"
	"github.com/tenure-go/tenure/store/internal/silence"
	"github.com/tenure-go/tenure/store/regstore"
)

// Options say where the store is. The zero value is the store "tenure" in the namespace "default".
type Options struct {
	// Namespace of the objects. It must exist. Default "default".
	Namespace string
	// Name of the store, and of its main object. Default "tenure".
	Name string
	// Metadata, if not nil, has labels and annotations for each Lease of the store.
	Metadata *Metadata
	// ReadOnly says that the caller only lists and watches. Open then does not try the rights of a member.
	ReadOnly bool

	format int // from the URL
}

// Store is a store in Kubernetes. It implements store.Store.
type Store struct {
	*regstore.Store
	objects *objects
	strayed string // see kubeURL.strayed
}

// Warning says what the role of this client lacks, and whether a pod uses another cluster; see [store.Warning].
func (s *Store) Warning() string {
	return recheck.Join(s.strayed, s.objects.warning(), s.Store.Warning())
}

// Open opens a store. It fails if the API server does not answer, or refuses this client. A client that may only read can open
// a store. Open also tries the rights that a member needs, with requests that change nothing; if one is missing, tenure.Join fails.
//
// The store sends its requests without the rate limit of the configuration: a renewal that waits in a queue
// could end a leadership.
func Open(ctx context.Context, conf *rest.Config, opts Options) (*Store, error) {
	o, err := newObjects(conf, opts)
	if err != nil {
		return nil, err
	}
	s := &Store{objects: o, Store: regstore.New(o, regstore.Options{
		Name:      "kubernetes",
		Format:    opts.format,
		PowerLoss: "nothing that was acknowledged, while a majority of the cluster's etcd members keep their disks",
	})}
	if err := s.Reach(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	if !opts.ReadOnly {
		_ = o.checkRights(ctx) // Grant repeats a check that has failed; here it takes none of a session's time
	}
	return s, nil
}

// longestName leaves room for the names of the other objects.
const longestName = 200

// validate checks options whose names are set.
func (opts Options) validate() error {
	if wrong := validation.ValidateNamespaceName(opts.Namespace, false); len(wrong) > 0 {
		return fmt.Errorf("invalid namespace %q: %s", opts.Namespace, strings.Join(wrong, "; "))
	}
	wrong := validation.NameIsDNSSubdomain(opts.Name, false)
	if len(opts.Name) > longestName {
		wrong = append(wrong, fmt.Sprintf("must be no more than %d characters", longestName))
	}
	if len(wrong) > 0 {
		return fmt.Errorf("invalid name of a store %q: %s", opts.Name, strings.Join(wrong, "; "))
	}
	if opts.Metadata == nil {
		return nil
	}
	return opts.Metadata.validate()
}

func newObjects(conf *rest.Config, opts Options) (*objects, error) {
	opts.Namespace, opts.Name = cmp.Or(opts.Namespace, "default"), cmp.Or(opts.Name, "tenure")
	if err := opts.validate(); err != nil {
		return nil, fmt.Errorf("%w: kubernetes: %w", store.ErrInvalid, err)
	}
	client, conns, err := newClient(conf)
	if err != nil {
		return nil, err
	}
	o := &objects{client: client, silence: silence.New(conns.Retire), conns: conns, namespace: opts.Namespace, store: opts.Name}
	if m := opts.Metadata; m != nil {
		o.metadata = Metadata{Labels: maps.Clone(m.Labels), Annotations: maps.Clone(m.Annotations)}
	}
	o.seen = regstore.NewBookMirror(number, o.Load, o.same, o.follow)
	return o, nil
}

// newClient returns a client for Leases, without a limit for its requests, and the transport with its connections.
func newClient(conf *rest.Config) (rest.Interface, *redial.Transport, error) {
	scheme := runtime.NewScheme()
	if err := coordination.AddToScheme(scheme); err != nil {
		return nil, nil, err
	}
	conf = rest.CopyConfig(conf)
	conf.APIPath, conf.GroupVersion = "/apis", &coordination.SchemeGroupVersion
	conf.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	// Each change of the book reaches all members, and protobuf takes them, and the API server, half the time of JSON.
	conf.ContentType, conf.AcceptContentTypes = runtime.ContentTypeProtobuf, runtime.ContentTypeProtobuf+","+runtime.ContentTypeJSON
	conf.QPS, conf.RateLimiter = -1, nil // no limit
	conf.UserAgent = cmp.Or(conf.UserAgent, rest.DefaultKubernetesUserAgent()) + " tenure/" + release()
	if conf.WarningHandler == nil && conf.WarningHandlerWithContext == nil {
		conf.WarningHandlerWithContext = rest.NoWarnings{} // the default would log one for each renewal
	}
	conns := &redial.Transport{}
	conf.WrapTransport = transport.Wrappers(func(next http.RoundTripper) http.RoundTripper { // below the wrappers of the program
		conns.Next = next
		return conns
	}, conf.WrapTransport)
	rt, err := newTransport(*conf)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: kubernetes: %w", store.ErrInvalid, err)
	}
	client, err := rest.RESTClientForConfigAndClient(conf, &http.Client{Transport: delayReader{rt}, Timeout: conf.Timeout})
	if err != nil {
		return nil, nil, fmt.Errorf("%w: kubernetes: %w", store.ErrInvalid, err)
	}
	return client, conns, nil
}

// release returns the version of this module.
func release() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, dep := range info.Deps {
			if dep.Path == "github.com/tenure-go/tenure/store/kubestore" && strings.HasPrefix(dep.Version, "v") {
				return dep.Version
			}
		}
	}
	return "devel"
}
