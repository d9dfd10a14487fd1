package kubestore

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"reflect"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/lookup"
	"github.com/tenure-go/tenure/store/internal/redial"
)

// reloading takes the result of config, and returns a configuration that follows the user and the authorities in the kubeconfig.
func (u *kubeURL) reloading(first *rest.Config) (*rest.Config, error) {
	if !u.canReload() {
		return first, nil
	}
	renewing := &redial.Renewing[*rest.Config]{
		Dial: dialer.DialContext,
		Reread: func(old *rest.Config) (*rest.Config, bool) {
			now, _, err := u.config()
			// After "kubectl config use-context", this server must not get the credentials for another one.
			return now, err == nil && now.Host == old.Host && !reflect.DeepEqual(credentialsOf(now), credentialsOf(old))
		},
		Build: func(conf *rest.Config, dial lookup.DialFunc) (http.RoundTripper, error) {
			copied := *conf
			copied.Dial = dial
			return newTransport(copied)
		},
	}
	server, _, err := rest.DefaultServerUrlFor(first) // its default scheme depends on the certificates
	if err == nil {
		err = renewing.Start(first)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: kubernetes: %w", store.ErrInvalid, err)
	}
	return &rest.Config{Host: server.String(), Transport: renewing}, nil
}

// canReload reports whether there is a kubeconfig, and none of its files is a pipe.
func (u *kubeURL) canReload() (found bool) {
	for _, file := range u.rules().GetLoadingPrecedence() {
		info, err := os.Stat(file)
		if err == nil && !info.Mode().IsRegular() {
			return false
		}
		found = found || err == nil
	}
	return found
}

// credentialsOf returns the credentials that a transport does not follow by itself.
func credentialsOf(conf *rest.Config) []any {
	return []any{conf.TLSClientConfig, cmp.Or(conf.BearerTokenFile, conf.BearerToken), conf.Username, conf.Password, conf.ExecProvider, conf.Impersonate}
}
