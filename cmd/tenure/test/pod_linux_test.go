package test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// These tests need no kubelet. The API server is real, and each container is a process with the files and variables of a pod.
func TestInAPod(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	server := testenv.Own(t, kubetest.Start)
	if testenv.Command("unshare", "--mount", "true").Run() != nil {
		testenv.Missing(t, "disk", "run the tests as root, who may mount the files of a pod")
	}
	for name, test := range map[string]func(*testing.T, *podSpace){
		"label-follows-the-service":  labelFollowsTheService,
		"label-leaves-a-lost-leader": labelLeavesALostLeader,
		"label-outlasts-an-outage":   labelOutlastsAnOutage,
		"label-needs-its-rights":     labelNeedsItsRights,
		"label-is-refused":           labelIsRefused,
		"broken-container":           aBrokenContainerFailsTheTrial,
		"lone-broken-container":      aLonePodWithABrokenContainerProvesNothing,
		"wrong-rights":               podWithWrongRights,
		"wrong-namespace":            podWithAWrongNamespace,
		"kubeconfig":                 podWithTheKubeconfigOfItsApplication,
		"wrong-variables":            podWithWrongVariables,
		"no-way-to-the-server":       podWithoutAWayToTheServer,
		"nothing-to-write-to":        podWithNothingToWriteTo,
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, name != "no-way-to-the-server") // it waits for most of a minute
			t.Parallel()
			test(t, newPodSpace(t, server, name))
		})
	}
}

const (
	leaseRule = `{"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], "verbs": ["get", "list", "watch", "create", "update", "delete"]}`
	labelRule = `{"apiGroups": [""], "resources": ["pods"], "verbs": ["list", "patch"]}`
)

// podSpace is a namespace. Its pods share the world's folder, and so can use its store.
type podSpace struct {
	*world
	server *kubetest.Server
	name   string
}

func newPodSpace(t *testing.T, server *kubetest.Server, name string) *podSpace {
	s := &podSpace{newWorld(t), server, name}
	s.env = slices.DeleteFunc(s.env, func(v string) bool { return strings.HasPrefix(v, "KUBE") || strings.HasPrefix(v, "HOME=") })
	s.call(http.MethodPost, "/api/v1/namespaces", `{"metadata": {"name": "`+name+`"}}`)
	s.create("serviceaccounts", `{"metadata": {"name": "default"}}`)
	return s
}

func (s *podSpace) call(method, path, body string) string {
	s.t.Helper()
	answer, err := s.server.Do(s.t.Context(), method, path, body)
	testenv.Check(s.t, err)
	return answer
}

func (s *podSpace) create(resource, body string) string {
	s.t.Helper()
	group := "/api/v1"
	if strings.HasPrefix(resource, "role") {
		group = "/apis/rbac.authorization.k8s.io/v1"
	}
	return s.call(http.MethodPost, group+"/namespaces/"+s.name+"/"+resource, body)
}

// bind binds a role to a service account of the namespace home. Without rules, the role does not exist.
func (s *podSpace) bind(role, home, account string, rules ...string) {
	s.t.Helper()
	if len(rules) > 0 {
		s.create("roles", `{"metadata": {"name": "`+role+`"}, "rules": [`+strings.Join(rules, ", ")+`]}`)
	}
	s.create("rolebindings", `{"metadata": {"name": "`+role+`"}, "roleRef": {"kind": "Role", "name": "`+role+`"},
		"subjects": [{"kind": "ServiceAccount", "namespace": "`+home+`", "name": "`+account+`"}]}`)
	testenv.Eventually(s.t, "the API server notices the binding", func() bool {
		return strings.Contains(s.call(http.MethodPost, "/apis/authorization.k8s.io/v1/subjectaccessreviews", s.review(home, account, rules)), role+`\"`)
	})
}

// review asks for the first right of the rules. The answer names the role that allows it, or that is missing.
func (s *podSpace) review(home, account string, rules []string) string {
	var rule struct{ APIGroups, Resources, Verbs []string }
	testenv.Check(s.t, json.Unmarshal([]byte(append(rules, leaseRule)[0]), &rule))
	return fmt.Sprintf(`{"spec": {"user": "system:serviceaccount:%s:%s", "resourceAttributes": {"namespace": %q, "group": %q, "resource": %q, "verb": %q}}}`,
		home, account, s.name, rule.APIGroups[0], rule.Resources[0], rule.Verbs[0])
}

// simPod is a pod whose containers the test starts.
type simPod struct {
	*podSpace
	name, run string
	api       string // the address of the API server
}

// pod creates a pod, and the files that a kubelet would give it. Labels are the members of a JSON object.
func (s *podSpace) pod(name, account, labels string) *simPod {
	s.t.Helper()
	_, _ = s.server.Do(s.t.Context(), http.MethodPost, "/api/v1/namespaces/"+s.name+"/serviceaccounts", `{"metadata": {"name": "`+account+`"}}`) // it may exist
	s.create("pods", `{"metadata": {"name": "`+name+`", "labels": {`+labels+`}},
		"spec": {"serviceAccountName": "`+account+`", "containers": [{"name": "c", "image": "i"}]}}`)
	var answer struct{ Status struct{ Token string } }
	testenv.Check(s.t, json.Unmarshal([]byte(s.create("serviceaccounts/"+account+"/token",
		`{"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "`+name+`"}}}`)), &answer))
	authority, err := os.ReadFile(s.server.CA)
	testenv.Check(s.t, err)
	p := &simPod{s, name, s.path("run-" + name), strings.TrimPrefix(s.server.URL, "https://")}
	dir := p.run + "/secrets/kubernetes.io/serviceaccount/"
	testenv.Check(s.t, os.MkdirAll(dir, 0o700))
	for file, text := range map[string]string{"token": answer.Status.Token, "namespace": s.name, "ca.crt": string(authority)} {
		testenv.Check(s.t, os.WriteFile(dir+file, []byte(text), 0o600))
	}
	return p
}

// inContainer gives a process the name and the files of its pod. Only the world's folder can be written.
const inContainer = `set -e; hostname "$1"; mount --bind "$2" /var/run; shift 2
for dir in /tmp /dev/shm; do mount --rbind $dir $dir; mount -o remount,bind,ro $dir; done
mount -o remount,bind,ro /; mount --bind "$PWD" "$PWD"; mount -o remount,bind,rw "$PWD"; cd /; exec "$@"`

// container prepares a command line of the pod; begin starts it.
func (p *simPod) container(args ...string) *proc {
	p.t.Helper()
	c := p.command(args...)
	wrapped := testenv.Command(slices.Concat([]string{"unshare", "--mount", "--uts", "sh", "-c", inContainer, "sh", p.name, p.run}, c.cmd.Args)...)
	c.cmd.Path, c.cmd.Args = wrapped.Path, wrapped.Args
	host, port, err := net.SplitHostPort(p.api)
	testenv.Check(p.t, err)
	return c.setenv("KUBERNETES_SERVICE_HOST="+host, "KUBERNETES_SERVICE_PORT="+port)
}

// throughProxy makes the pod's containers reach the API server through a proxy.
func (p *simPod) throughProxy() *testenv.Proxy {
	proxy := testenv.ProxyTo(p.t, p.api)
	p.api = proxy.Addr
	return proxy
}
