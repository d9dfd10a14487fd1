package kubestore

import (
	"context"
	"fmt"
	"net/http"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/store"
)

// FromClient is [Open] for a program that has a client, such as clientset.CoordinationV1(). Options.Namespace must be set, because a
// client has no namespace.
//
// The store uses the address and the transport of the client, and so its credentials. It uses neither its rate limit, nor its
// retries, nor its timeout. Close leaves the client usable. A fake client is refused with [store.ErrInvalid].
func FromClient(ctx context.Context, client interface{ RESTClient() rest.Interface }, opts Options) (*Store, error) {
	var given *rest.RESTClient
	if client != nil {
		given, _ = client.RESTClient().(*rest.RESTClient) // that of a fake is nil
	}
	if given == nil {
		return nil, fmt.Errorf("%w: kubernetes: the client (%T) leads to no API server: pass CoordinationV1() of a real clientset, "+
			"or a rest.Config to Open; in tests, use memstore.New", store.ErrInvalid, client)
	}
	if opts.Namespace == "" {
		return nil, fmt.Errorf("%w: kubernetes: a client has no namespace: set Options.Namespace", store.ErrInvalid)
	}
	server := given.Get().AbsPath().URL() // with the path of a proxy
	server.RawQuery = ""
	conf := &rest.Config{Host: server.String(), Transport: http.DefaultTransport}
	if given.Client != nil && given.Client.Transport != nil {
		conf.Transport = given.Client.Transport
	}
	return Open(ctx, conf, opts)
}
