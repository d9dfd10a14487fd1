//go:build unix

package test

import (
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

func TestKubernetes(t *testing.T) {
	t.Parallel()
	server := testenv.Own(t, kubetest.Start)
	for name, test := range map[string]func(*testing.T, *kubetest.Server){
		"members": kubeMembers, "manifests": kubeManifests, "sidecar": kubeSidecar, "crontab": kubeCrontab, "cronjob": kubeCronJob,
		"prometheus": kubePrometheus, "operator": kubeOperator, "component": kubeComponent,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, server)
		})
	}
}

func TestVerifyPassesOnKubernetes(t *testing.T) {
	round.Also(t, "stores/kube")
	testenv.Representative(t, false) // it needs an idle machine for more than a minute; CI checks the contract in kubestore
	t.Parallel()
	p := newWorldOver(t, t.TempDir(), storeenv.Shared(t, storeenv.Kube).URL).start("verify", "--quiet", "--details")
	p.endWithin(t, trialTime)
	p.expect(0).prints("one-holder, tokens-rise")
}

func kubeMembers(t *testing.T, server *kubetest.Server) {
	w := newWorldOver(t, t.TempDir(), "kube://default/jobs")
	if err := server.Config(w.path("config"), kubetest.Admin); err != nil {
		t.Fatal(err)
	}
	w.env = append(w.env, "KUBECONFIG="+w.path("config"))
	a := w.start("run", "--id", "a", "nightly", "--ttl", "1m", "--", "sleep", "1000")
	a.stderr.await(a, "elected, token")
	b := w.start("run", "--id", "b", "nightly", "--ttl", "1m", "--", "sleep", "1000")
	b.stderr.await(b, "waits to lead; a leads")
	if leases, err := server.Do(t.Context(), http.MethodGet, "/apis/coordination.k8s.io/v1/namespaces/default/leases/jobs", ""); err != nil ||
		!strings.Contains(leases, `"holderIdentity":"nightly: a"`) {
		t.Errorf("the Lease does not show the leader: %s, %v", leases, err)
	}
	a.signal(syscall.SIGKILL) // its guard ends the session
	b.stderr.await(b, "elected, token")
	w.do("leader", "nightly", "--store", "kube:///jobs/").expect(0).says("b\n")
	b.signal(syscall.SIGTERM)
	b.wait()
	p := w.do("status", "--store", "kube://default/jobs?kubeconfig=absent").expect(1)
	if text := p.stderr.String(); !strings.Contains(text, "absent") {
		t.Errorf("the error does not name the file: %s", text)
	}
}
