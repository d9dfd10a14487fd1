package test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// refuses starts a run, and fails unless that ends with an error that has each text.
func (p *proc) refuses(texts ...string) {
	p.t.Helper()
	p.begin().failsWith(125, texts...)
	p.t.Log(p.stderr.String())
}

// warns waits until a process has logged each text.
func (p *proc) warns(texts ...string) {
	p.t.Helper()
	for _, text := range texts {
		p.stderr.await(p, text)
	}
	p.t.Log(p.stderr.String())
}

// over prepares a short run over a store.
func (p *simPod) over(url string, flags ...string) *proc {
	return p.container(slices.Concat([]string{"run", "e"}, flags, []string{"--", "echo", "works"})...).setenv("TENURE_STORE=" + url)
}

func podWithWrongRights(_ *testing.T, s *podSpace) {
	const url = "kube:///app"
	subject := func(account string) string {
		return "a RoleBinding with the subject {kind: ServiceAccount, name: " + account + ", namespace: " + s.name + "}"
	}
	s.pod("unbound", "unbound", "").over(url).refuses(subject("unbound"), "resources: [leases]")
	s.bind("elsewhere", "another", "misplaced", leaseRule)
	s.pod("misplaced", "misplaced", "").over(url).refuses(subject("misplaced"))
	s.pod("default", "default", "").over(url).refuses("default service account: set its serviceAccountName")
	s.bind("misspelt", s.name, "roleless")
	s.pod("roleless", "roleless", "").over(url).refuses(`"misspelt" not found`, "correct its roleRef")
	for _, verb := range []string{"get", "list", "watch", "create", "update", "delete"} {
		s.bind("no-"+verb, s.name, verb, strings.NewReplacer(`"`+verb+`", `, "", `, "`+verb+`"]`, "]").Replace(leaseRule))
		run := s.pod(verb, verb, "").over(url + "-" + verb)
		if verb == "list" || verb == "watch" {
			run.begin().expect(0).warns("verbs: [get, list, watch, create, update, delete]")
		} else {
			run.refuses("cannot "+verb, "verbs: [get, list, watch, create, update, delete]")
		}
	}
	tokenless := s.pod("tokenless", "default", "")
	testenv.Check(s.t, os.RemoveAll(tokenless.run+"/secrets"))
	tokenless.over(url).refuses("this pod has no token", "automountServiceAccountToken: true")
	tokenless.over(s.store, "--pod-label=a=b").refuses("this pod has no token", "automountServiceAccountToken: true")
}

func podWithAWrongNamespace(_ *testing.T, s *podSpace) {
	s.bind("r", s.name, "app", leaseRule)
	pod := s.pod("a", "app", "")
	for _, url := range []string{"kube://absent/app", "kube://default/app", "kube://app"} {
		pod.over(url).refuses(`belongs to the namespace "`+s.name+`"`, "kube:///NAME")
	}
	s.call(http.MethodDelete, "/api/v1/namespaces/"+s.name, "") // no controller finishes that
	testenv.Eventually(s.t, "the API server notices the deletion", func() bool { return pod.over("kube:///app").begin().wait() != 0 })
	pod.over("kube:///app").refuses("is being deleted")
}

func podWithTheKubeconfigOfItsApplication(t *testing.T, s *podSpace) {
	s.bind("r", s.name, "app", leaseRule)
	pod := s.pod("a", "app", "")
	other := testenv.ProxyTo(t, pod.api)
	s.write("app.conf", fmt.Sprintf(`{"apiVersion": "v1", "kind": "Config", "current-context": "c",
		"contexts": [{"name": "c", "context": {"cluster": "c", "user": "u", "namespace": %q}}],
		"clusters": [{"name": "c", "cluster": {"server": "https://%s", "certificate-authority": "%[3]s/ca.crt"}}],
		"users": [{"name": "u", "user": {"tokenFile": "%[3]s/token"}}]}`, s.name, other.Addr, "/var/run/secrets/kubernetes.io/serviceaccount"))
	over := func(url string) *proc { return pod.over(url, "-q").setenv("KUBECONFIG=" + s.path("app.conf")) }
	over("kube:///app").begin().expect(0).warns("this pod has a kubeconfig")
	over("kube://default/app").refuses("this pod has a kubeconfig")
	kept := over("kube:///app?kubeconfig=" + s.path("app.conf")).begin().expect(0)
	other.Cut()
	own := over("kube:///app?kubeconfig=/dev/null").begin().expect(0)
	if count(kept, "has a kubeconfig")+count(own, "has a kubeconfig") > 0 {
		t.Errorf("a remedy leaves the warning:\n%s%s", kept.stderr.String(), own.stderr.String())
	}
}

func podWithWrongVariables(t *testing.T, s *podSpace) {
	pod := s.pod("a", "app", "")
	pod.over("kube://$(NAMESPACE)/app").refuses("TENURE_STORE has $(NAMESPACE), which Kubernetes has not expanded", "above TENURE_STORE")
	login := pod.over("postgres://u:secret@$(DB_HOST)/db")
	login.refuses("has $(DB_HOST)")
	if count(login, "secret") > 0 {
		t.Error("the error shows the password")
	}
	pod.over(s.store, "--store=$(STORE)").refuses("--store has $(STORE)")
	pod.over(s.store, "--id=$(POD_NAME)").begin().expect(0).warns("--id has $(POD_NAME)", "define POD_NAME in the container's env")
	pod.over(s.store, "--id=$POD_NAME").begin().expect(0).warns("write $(POD_NAME)")
	pod.over(s.store, "--endpoint=http://${POD_IP}:80").begin().expect(0).warns("write $(POD_IP)")
	pod.over(s.store, "--listen=[$(POD_IP)]:9100").refuses("--listen has $(POD_IP)")
	pod.over(s.store, "--ttl=$(TTL)").refuses("--ttl has $(TTL)")
	pod.over(s.store, "--check-cmd=http://$(POD_IP):80/").refuses("--check-cmd has $(POD_IP)")
	pod.container("run", "$(APP)", "--", "true").begin().expect(0).warns("NAME has $(APP)")

	// These are no mistakes.
	pod.container("run", "e", "--health-cmd", `test -z "${NO_SUCH}"`, "--", "echo", "$(ITS_OWN)").begin().expect(0).says("$(ITS_OWN)\n")
	pod.over(s.store, "--id=$(POD_NAME)").unsetenv("KUBERNETES_SERVICE_HOST").begin().expect(0)
}

// A NetworkPolicy drops packets, or refuses connections.
func podWithoutAWayToTheServer(t *testing.T, s *podSpace) {
	dropped, refused := s.pod("dropped", "app", ""), s.pod("refused", "app", "")
	dropped.api = testenv.Addresses(t, 1)[0]
	testenv.DropDials(t, dropped.api)
	refused.api = "127.0.0.1:1"
	for _, p := range []*proc{dropped.over("kube:///app").begin(), refused.over("kube:///app").begin()} {
		p.warns("no NetworkPolicy blocks egress to the API server")
	}
}

func podWithNothingToWriteTo(t *testing.T, s *podSpace) {
	s.bind("r", s.name, "app", leaseRule, labelRule)
	pod := s.pod("a", "app", "")
	ofServices := []string{ // "tenure" and "tenure-store"
		"TENURE_PORT=tcp://127.0.0.1:1", "TENURE_SERVICE_HOST=127.0.0.1", "TENURE_SERVICE_PORT=1", "TENURE_PORT_1_TCP=tcp://127.0.0.1:1",
		"TENURE_STORE_PORT=tcp://127.0.0.1:1", "TENURE_STORE_SERVICE_HOST=127.0.0.1",
	}
	listen, _ := readyz(t)
	run := pod.container("run", "e", "-q", "--id=a", "--store=kube:///app", "--release=1", "--pod-label=a=b", listen, "--health-cmd=true", "--stop-cmd=true", "--",
		"sh", "-c", `for dir in / /tmp; do test -w $dir || echo "$dir"; done`).setenv(ofServices...)
	run.setenv("GOCOVERDIR=" + s.dir).begin() // with coverage, the process complains of any other folder
	if log := run.expect(0).says("/\n/tmp\n").stderr.String(); log != "" {
		t.Errorf("a right set-up has warnings:\n%s", log)
	}
	pod.container("once", "j", "--store=kube:///app", "--every=1h", "--", "echo", "works").setenv(ofServices...).begin().expect(0).says("works\n")

	agent := pod.container("agent", "--stdio", "--store=kube:///app").unsetenv("TMPDIR")
	input, err := agent.cmd.StdinPipe()
	testenv.Check(t, err)
	defer input.Close()
	agent.begin()
	_, err = io.WriteString(input, `{"op":"share","v":1}`+"\n")
	testenv.Check(t, err)
	agent.stdout.await(agent, "mount an emptyDir volume on /tmp")
	t.Log(agent.stdout.String())
}
