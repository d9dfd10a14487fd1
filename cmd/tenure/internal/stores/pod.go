package stores

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
)

// PodRemedy tells the owner of a pod how to name a store.
const PodRemedy = "set " + StoreEnv + " in the container's env, for example to kube:///NAME"

// InPod reports whether this process runs in a pod of Kubernetes. The kubelet sets the variable even with enableServiceLinks: false.
func InPod() bool { return os.Getenv("KUBERNETES_SERVICE_HOST") != "" }

// policyHint returns the end of an error if a pod cannot connect to its store, and "" otherwise. A NetworkPolicy drops or refuses the
// connection, so the client cannot tell it from an outage.
func policyHint(err error, url string) string {
	op, failed := errors.AsType[*net.OpError](err)
	if !InPod() || strings.HasPrefix(url, "sqlite:") || !errors.Is(err, context.DeadlineExceeded) && (!failed || op.Op != "dial") {
		return ""
	}
	target := "the store, or to DNS"
	if strings.HasPrefix(url, "kube:") {
		target = `the API server, whose address "kubectl get endpointslice kubernetes -n default" shows`
	}
	return "; if this lasts, check that no NetworkPolicy blocks egress to " + target
}
