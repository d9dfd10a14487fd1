package stores

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
)

// InPod reports whether this process runs in a Kubernetes pod. The kubelet sets the variable even with enableServiceLinks: false.
func InPod() bool { return os.Getenv("KUBERNETES_SERVICE_HOST") != "" }

// policyHint returns a hint to append to err if a pod cannot connect to its store, and "" otherwise. A NetworkPolicy drops or refuses
// connections, which looks just like an outage to the client.
func policyHint(err error, url string) string {
	op, failed := errors.AsType[*net.OpError](err)
	if !InPod() || strings.HasPrefix(url, "sqlite:") || !errors.Is(err, context.DeadlineExceeded) && (!failed || op.Op != "dial") {
		return ""
	}
	target := "the store, or to DNS"
	if strings.HasPrefix(url, "kube:") {
		target = `the API server ("kubectl get endpointslice kubernetes -n default" shows its address)`
	}
	return "; if this persists, check that no NetworkPolicy blocks egress to " + target
}
