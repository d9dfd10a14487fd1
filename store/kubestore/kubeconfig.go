package kubestore

import (
	"errors"
	"fmt"
	"os"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"github.com/tenure-go/tenure/internal/concurrency/coldstart"
	"github.com/tenure-go/tenure/internal/secrets/credentials"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/urlparams"
)

// config returns the configuration that kubectl would use, or else the in-cluster one. Certificates given in the URL override those in the
// configuration.
func (u *kubeURL) config() (conf *rest.Config, namespace string, err error) {
	if _, err := urlparams.TLS(u.cacert, u.cert, u.certkey); err != nil { // report bad files the same way as other stores
		return nil, "", err
	}
	loader := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(overridden{u.rules(), u}, &clientcmd.ConfigOverrides{CurrentContext: u.context})
	conf, err = loader.ClientConfig()
	if clientcmd.IsEmptyConfig(err) && inPod() {
		return nil, "", fmt.Errorf("%w: kubernetes: this pod has no token for its service account in %s: "+
			"set automountServiceAccountToken: true in the pod's spec", store.ErrInvalid, accountDir)
	}
	if clientcmd.IsEmptyConfig(err) {
		err = errors.New("there is no kubeconfig, and this process is not in a pod: set KUBECONFIG, or add ?kubeconfig=FILE")
	}
	namespace = u.namespace
	if err == nil && namespace == "" {
		namespace, _, err = loader.Namespace()
	}
	if err != nil { // the file may be empty for a moment, if it is rewritten at the server's start
		return nil, "", fmt.Errorf("%w: kubernetes: %w", store.ErrInvalid, coldstart.RefusalError{Err: err})
	}
	if u.cacert != "" {
		conf.CAFile = u.cacert
	}
	if u.cert != "" {
		conf.CertFile, conf.KeyFile = u.cert, u.certkey
		conf.BearerToken, conf.BearerTokenFile = "", "" // the URL's certificate replaces the pod's token
	}
	return conf, namespace, nil
}

// rules returns the rules for finding the kubeconfig files.
func (u *kubeURL) rules() *clientcmd.ClientConfigLoadingRules {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath, rules.WarnIfAllMissing = u.file, false
	return rules
}

// accountDir is where the kubelet puts the files of a pod's service account.
const accountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// inPod reports whether this process runs in a pod. The kubelet sets the variable even with enableServiceLinks: false.
func inPod() bool { return os.Getenv("KUBERNETES_SERVICE_HOST") != "" }

// podConfig returns the configuration for this pod's cluster, and the pod's namespace. A kubeconfig may point to another cluster, so
// podConfig falls back to one only if the pod has no service account token.
func podConfig() (conf *rest.Config, namespace string, err error) {
	conf, err = rest.InClusterConfig()
	namespace, missing := credentials.Token(accountDir + "/namespace")
	if err == nil && missing == nil {
		return conf, namespace, nil
	}
	var u kubeURL
	if conf, namespace, err = u.config(); err == nil {
		conf, err = u.reloading(conf)
	}
	return conf, namespace, err
}

// kubeconfigWarning returns a warning if this process runs in a pod but conf points to a different API server. That happens when the pod
// has a kubeconfig, which is usually meant for the application. We can't simply prefer the pod's service account, because that would move
// existing members to a different store.
func (u *kubeURL) kubeconfigWarning(conf *rest.Config) string {
	own, err := rest.InClusterConfig()
	if err != nil || own.Host == conf.Host || u.file != "" || u.context != "" {
		return ""
	}
	return "kubernetes: this pod has a kubeconfig, so the store uses the server in that file instead of the pod's service account; " +
		"add ?kubeconfig=FILE to the URL to keep using the file, or stop all members and add ?kubeconfig=/dev/null to use the account"
}

// overridden loads a kubeconfig and removes the CA and user settings that the URL replaces. clientcmd.ConfigOverrides doesn't work here,
// because it merges settings instead of replacing them.
type overridden struct {
	*clientcmd.ClientConfigLoadingRules
	url *kubeURL
}

// Load implements clientcmd.ClientConfigLoader.
func (o overridden) Load() (*api.Config, error) {
	conf, err := o.ClientConfigLoadingRules.Load()
	if err != nil {
		return nil, err
	}
	if o.url.cacert != "" {
		for _, c := range conf.Clusters {
			c.CertificateAuthority, c.CertificateAuthorityData, c.InsecureSkipTLSVerify = "", nil, false
		}
	}
	if o.url.cert != "" {
		for name := range conf.AuthInfos {
			conf.AuthInfos[name] = api.NewAuthInfo()
		}
	}
	return conf, nil
}
