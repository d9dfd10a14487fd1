//go:build unix

package managerlead

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/go-logr/logr/funcr"
	authorization "k8s.io/api/authorization/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/kubestore"
)

const onLeases = `{"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], `

// restricted makes a namespace with the name of the program and a role. It returns a change that puts a replica there.
func (p *program) restricted(rules string) func(*rest.Config, *manager.Options) {
	p.Helper()
	at := "/apis/rbac.authorization.k8s.io/v1/namespaces/" + p.id
	for _, object := range [][2]string{
		{"/api/v1/namespaces", `{"metadata": {"name": "` + p.id + `"}}`},
		{at + "/roles", `{"metadata": {"name": "r"}, "rules": [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}, ` + rules + `]}`},
		{at + "/rolebindings", `{"metadata": {"name": "r"}, "roleRef": {"kind": "Role", "name": "r"}, "subjects": [{"kind": "User", "name": "member"}]}`},
	} {
		_, err := apiServer(p.T).Do(p.Context(), http.MethodPost, object[0], object[1])
		testenv.Check(p, err)
	}
	conf := config(p.T)
	conf.BearerToken = kubetest.Member
	client := kubernetes.NewForConfigOrDie(conf)
	testenv.Eventually(p, "the API server notices the role", func() bool {
		missing, err := new(rightsCheck).missing(p.Context(), client, authorization.ResourceAttributes{Namespace: p.id, Resource: "configmaps"}, "get")
		return err == nil && len(missing) == 0
	})
	return func(conf *rest.Config, o *manager.Options) {
		conf.BearerToken, o.LeaderElectionNamespace = kubetest.Member, p.id
	}
}

// logs returns a change that notes when the log of a replica has all texts in one line.
func logs(seen *atomic.Bool, texts ...string) func(*rest.Config, *manager.Options) {
	return func(_ *rest.Config, o *manager.Options) {
		o.Logger = funcr.New(func(_, line string) {
			for _, text := range texts {
				if !strings.Contains(line, text) {
					return
				}
			}
			seen.Store(true)
		}, funcr.Options{})
	}
}

// The last replica has all rights, as after a correction of the role.
func TestARolloutWithTheRoleOfClientGoKeepsALeader(t *testing.T) {
	t.Parallel()
	for id, rules := range map[string]string{
		"role-no-delete": onLeases + `"verbs": ["get", "create", "update"]}`,
		"role-names":     onLeases + `"verbs": ["create"]}, ` + onLeases + `"verbs": ["get", "update"], "resourceNames": ["role-names"]}`,
	} {
		t.Run(id, func(t *testing.T) {
			t.Parallel()
			p := &program{T: t, id: id}
			role := p.restricted(rules)
			last := p.replica(maker(manager.New).with(role), "a")
			within(p, "a works", last.working)
			var ofStore, ofEvents atomic.Bool
			for i, construct := range []maker{
				maker(byTenure).with(role).with(logs(&ofStore, "only controller-runtime's Lease elects", "create, update, delete]")),
				maker(byTenure).with(role).with(logs(&ofEvents, "resources: [events]")),
				maker(byTenure).with(func(_ *rest.Config, o *manager.Options) { o.LeaderElectionNamespace = id }),
			} {
				next := p.replica(construct, string(rune('b'+i)))
				within(p, "the check passes", next.Manager.(*elected).seat.rights.passed)
				p.end(last)
				within(p, "the next replica works", next.working)
				last = next
			}
			p.end(last)
			p.expect("a works", "a stops", "b works", "b stops", "c works", "c stops", "d works", "d stops")
			if !ofStore.Load() || !ofEvents.Load() {
				t.Errorf("a warning of the store: %v, of the Events: %v", ofStore.Load(), ofEvents.Load())
			}
		})
	}
}

func TestWithoutItsStoreAReplicaStopsWhenItLosesTheLease(t *testing.T) {
	t.Parallel()
	p := &program{T: t, id: "only-lease"}
	a := p.replica(maker(byTenure).with(p.restricted(onLeases+`"verbs": ["get", "create", "update"]}`)), "a")
	within(p, "a works", a.working)
	const leases = "/apis/coordination.k8s.io/v1/namespaces/only-lease/leases"
	testenv.Eventually(t, "another holder", func() bool { // a may create the Lease again first
		_, err := apiServer(t).Do(t.Context(), http.MethodDelete, leases+"/only-lease", "")
		testenv.Check(t, err)
		_, err = apiServer(t).Do(t.Context(), http.MethodPost, leases, `{"metadata":{"name":"only-lease"},"spec":{"holderIdentity":"other"}}`)
		return err == nil
	})
	if err := within(p, "Start returns", a.ended); !errors.Is(err, kubestore.ErrLeaseLost) {
		t.Errorf("Start returned %v", err)
	}
	within(p, "the context of the work ends", a.told)
}

func TestAReplicaThatCouldNeverLeadFailsBeforeItIsReady(t *testing.T) {
	t.Parallel()
	const all = onLeases + `"verbs": ["*"]}`
	label := WithPodLabel(kubestore.PodLabel{Pod: "absent", Key: "leader", Value: "yes"})
	for id, c := range map[string]struct {
		rules string
		opts  []Option
		is    error
		says  string
	}{
		"never-update": {onLeases + `"verbs": ["get"]}`, nil, store.ErrDenied, `to update or create leases.*verbs: \[get, list`},
		"never-delete": {onLeases + `"verbs": ["get", "create", "update"]}`, []Option{WithoutLease()}, store.ErrDenied, `to delete it.*verbs: \[get, list`},
		"never-member": {onLeases + `"verbs": ["get", "create", "update"]}`, []Option{WithMember(tenure.Options{})}, store.ErrDenied, `to delete it`},
		"never-label":  {all, []Option{label}, store.ErrDenied, `to list or patch pods.*verbs: \[list, patch\]`},
		"never-pod":    {all + `, {"apiGroups": [""], "resources": ["pods"], "verbs": ["*"]}`, []Option{label}, store.ErrInvalid, `set PodLabel.Pod`},
	} {
		t.Run(id, func(t *testing.T) {
			t.Parallel()
			p := &program{T: t, id: id}
			a := p.replica(maker(func(conf *rest.Config, o manager.Options) (manager.Manager, error) {
				return New(conf, o, c.opts...)
			}).with(p.restricted(c.rules)), "a")
			if err := within(p, "Start returns", a.ended); !errors.Is(err, c.is) || !regexp.MustCompile(c.says).MatchString(err.Error()) {
				t.Errorf("got %v, want %v that matches %s", err, c.is, c.says)
			}
			if !isOpen(a.Manager.(*elected).seat.rights.passed) {
				t.Error("the replica was ready")
			}
		})
	}
}

// An API server that starts refuses connections, and then all requests until it has loaded the roles.
func TestAnOutageAtTheStartIsNoMissingRight(t *testing.T) {
	t.Parallel()
	p := &program{T: t, id: "outage-at-start"}
	var down atomic.Bool
	var forbidden atomic.Int32
	down.Store(true)
	a := p.replica(maker(byTenure).with(func(conf *rest.Config, _ *manager.Options) {
		conf.Wrap(func(next http.RoundTripper) http.RoundTripper {
			return roundTripper(func(r *http.Request) (*http.Response, error) {
				if down.Load() {
					return nil, syscall.ECONNREFUSED
				}
				if forbidden.Add(1) <= 3 {
					answer := httptest.NewRecorder()
					answer.WriteHeader(http.StatusForbidden)
					return answer.Result(), nil
				}
				return next.RoundTrip(r)
			})
		})
	}), "a")
	within(p, "a is on standby", a.standby)
	probe := func(path string, want int) {
		t.Helper()
		answer, err := http.Get("http://" + a.health + path)
		testenv.Check(t, err)
		if err := answer.Body.Close(); err != nil || answer.StatusCode != want {
			t.Errorf("%s: %s, %v", path, answer.Status, err)
		}
	}
	probe("/healthz", http.StatusOK)
	probe("/readyz", http.StatusInternalServerError)
	down.Store(false)
	within(p, "a works", a.working)
	probe("/readyz", http.StatusOK)
	if a.Manager.(*elected).seat.onlyLease {
		t.Error("the replica does without its store")
	}
	p.end(a)
}

func TestReadersOfTheLeaseSeeWhatTheySawBefore(t *testing.T) {
	both(t, "readers", func(p *program, construct maker) {
		host, err := os.Hostname()
		testenv.Check(p, err)
		form := regexp.MustCompile(fmt.Sprintf(`^%s_[-0-9a-f]{36}$`, regexp.QuoteMeta(host)))
		for transitions := range int32(2) {
			r := p.replica(construct, "a")
			within(p, "it works", r.working)
			first := p.lease(p.id)
			if spec := first.Spec; !form.MatchString(*spec.HolderIdentity) || *spec.LeaseTransitions != transitions || *spec.LeaseDurationSeconds != 15 {
				p.Errorf("the Lease: %v", spec.String())
			}
			p.awaitEvent(first, *first.Spec.HolderIdentity+" became leader")
			testenv.Eventually(p, "a renewal keeps acquireTime", func() bool {
				now := p.lease(p.id).Spec
				return now.RenewTime.After(first.Spec.RenewTime.Time) && now.AcquireTime.Equal(first.Spec.AcquireTime)
			})
			if !p.leadsByMetric() {
				p.Error("leader_election_master_status is not 1")
			}
			p.end(r)
		}
	})
}

func (p *program) leadsByMetric() bool {
	families, err := metrics.Registry.Gather()
	testenv.Check(p, err)
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if family.GetName() == "leader_election_master_status" && m.GetLabel()[0].GetValue() == p.id {
				return m.GetGauge().GetValue() == 1
			}
		}
	}
	return false
}

// intercept returns a change that lets answer reply to a replica's requests. If it returns 0, the API server replies.
func intercept(answer func(*http.Request) (status int)) func(*rest.Config, *manager.Options) {
	return func(conf *rest.Config, _ *manager.Options) {
		conf.Wrap(func(next http.RoundTripper) http.RoundTripper {
			return roundTripper(func(r *http.Request) (*http.Response, error) {
				status := answer(r)
				if status == 0 {
					return next.RoundTrip(r)
				}
				reply := httptest.NewRecorder()
				reply.WriteHeader(status)
				return reply.Result(), nil
			})
		})
	}
}

// queueReviews makes access reviews hang, as on an overloaded API server.
var queueReviews = intercept(func(r *http.Request) int {
	if strings.HasSuffix(r.URL.Path, "/selfsubjectaccessreviews") {
		<-r.Context().Done()
	}
	return 0
})

func TestAReplicaLeadsWhileAccessReviewsAreQueued(t *testing.T) {
	t.Parallel()
	for id, opts := range map[string][]Option{"queued-reviews": nil, "queued-without-lease": {WithoutLease()}} {
		t.Run(id, func(t *testing.T) {
			t.Parallel()
			p := &program{T: t, id: id}
			construct := maker(func(conf *rest.Config, o manager.Options) (manager.Manager, error) { return New(conf, o, opts...) })
			for _, name := range []string{"a", "b"} { // the second replica finds a Lease
				r := p.replica(construct.with(queueReviews), name)
				within(p, name+" works", r.working)
				p.end(r)
			}
		})
	}
}

func TestQueuedAccessReviewsDoNotMakeAReplicaWithoutRightsReady(t *testing.T) {
	t.Parallel()
	for verb, others := range map[string]string{"get": `"create", "update"`, "create": `"get", "update"`, "update": `"get", "create"`} {
		t.Run(verb, func(t *testing.T) {
			t.Parallel()
			p := &program{T: t, id: "queued-no-" + verb}
			var warned atomic.Bool
			role := p.restricted(onLeases + `"verbs": [` + others + `]}`)
			a := p.replica(maker(byTenure).with(role).with(queueReviews).with(logs(&warned, "not ready", "cannot "+verb)), "a")
			testenv.Eventually(t, "a warning names the verb", warned.Load)
			if !isOpen(a.Manager.(*elected).seat.rights.passed) {
				t.Error("the replica is ready")
			}
			p.end(a)
		})
	}
}

// An API server that is starting keeps the first request waiting, and then refuses everybody.
func TestRefusalAfterAnUnansweredReviewIsNotFinal(t *testing.T) {
	t.Parallel()
	p := &program{T: t, id: "refusal-after-review"}
	var ofStore atomic.Int32
	starting := intercept(func(r *http.Request) int {
		if strings.Contains(r.UserAgent(), " tenure/") && ofStore.Add(1) <= 1 {
			return http.StatusForbidden
		}
		return 0
	})
	construct := maker(func(conf *rest.Config, o manager.Options) (manager.Manager, error) {
		return New(conf, o, WithoutLease())
	})
	a := p.replica(construct.with(queueReviews).with(starting), "a")
	within(p, "a works", a.working)
	p.end(a)
}
