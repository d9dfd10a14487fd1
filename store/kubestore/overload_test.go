//go:build unix

package kubestore

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/store"
)

// overloaded opens a store whose API server serves only get, create and update while busy is true. If code is 0, other requests hang.
func overloaded(t *testing.T, space string, code int, busy *atomic.Bool) *Store {
	t.Helper()
	conf := over(config(t, kubetest.Member), func(r *http.Request) *http.Response {
		listOrWatch := r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/leases")
		if !busy.Load() || !listOrWatch && r.Method != http.MethodDelete {
			return nil
		}
		if code == 0 {
			<-r.Context().Done()
			return nil
		}
		rejected := answer(r, code, "")
		rejected.Header.Set("Retry-After", "1")
		return rejected
	})
	s, err := Open(t.Context(), conf, Options{Namespace: space})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	return s
}

func TestAMemberLeadsWhileItsOtherRequestsAreQueued(t *testing.T) {
	t.Parallel()
	for name, code := range map[string]int{"queued": 0, "rejected": http.StatusTooManyRequests, "failing": http.StatusServiceUnavailable} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var busy atomic.Bool
			busy.Store(true)
			defer busy.Store(false)
			s := overloaded(t, namespace(t, allVerbs), code, &busy)
			ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
			defer cancel()
			_, err := join(t, s, "a").Campaign(ctx, "n", tenure.CampaignOptions{})
			testenv.Check(t, err)
			if warning := s.Warning(); warning != "" {
				t.Errorf("a correct role causes a warning: %s", warning)
			}
		})
	}
}

func TestALateRefusalOfDeleteIsAWarning(t *testing.T) {
	t.Parallel()
	var busy atomic.Bool
	busy.Store(true)
	s := overloaded(t, namespace(t, `"get", "list", "watch", "create", "update"`), 0, &busy)
	busy.Store(false)
	testenv.Eventually(t, "a warning names the rule", func() bool {
		return strings.Contains(s.Warning(), "deleting") && strings.Contains(s.Warning(), rule)
	})
	join(t, s, "a") // a member that has led must be able to join again
}

func TestWaitingMemberSurvivesARewriteOfItsKubeconfig(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "config")
	testenv.Check(t, os.WriteFile(file, nil, 0o600))
	attempts := 0
	err := store.Await(t.Context(), func(ctx context.Context) (err error) {
		attempts++
		switch attempts {
		case 1:
			err = store.ErrUnavailable
		case 2:
			_, err = OpenURL(ctx, "kube://default/store?kubeconfig="+file)
		}
		return err
	}, nil)
	if err != nil || attempts != 3 {
		t.Errorf("got %v after %d attempts", err, attempts)
	}
}

// roundTripFunc is an http.RoundTripper.
type roundTripFunc func(*http.Request) (*http.Response, error)

func (f roundTripFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// The API server names the priority level of each request in a header of its response.
func TestFlowSchemaOfTheManualCoversAllRequests(t *testing.T) {
	t.Parallel()
	space := namespace(t, "")
	var reply struct {
		Metadata struct{ UID string }
		Status   struct{ Token string }
	}
	administer := func(method, path, body string) {
		t.Helper()
		text, err := apiServer(t).Do(t.Context(), method, path, body)
		testenv.Check(t, err)
		testenv.Check(t, json.Unmarshal([]byte(text), &reply))
	}
	const flowControl = "/apis/flowcontrol.apiserver.k8s.io/v1/"
	administer(http.MethodPost, "/apis/rbac.authorization.k8s.io/v1/namespaces/"+space+"/rolebindings", `{"metadata": {"name": "r"},
		"roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}, "subjects": [{"kind": "ServiceAccount", "name": "app"}]}`)
	administer(http.MethodPost, "/api/v1/namespaces/"+space+"/serviceaccounts", `{"metadata": {"name": "app"}}`)
	administer(http.MethodPost, "/api/v1/namespaces/"+space+"/serviceaccounts/app/token", `{}`)
	conf := config(t, reply.Status.Token)
	administer(http.MethodGet, flowControl+"prioritylevelconfigurations/leader-election", "")
	reserved := reply.Metadata.UID

	var others atomic.Int64 // requests that ran at another level
	conf.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripFunc(func(r *http.Request) (*http.Response, error) {
			res, err := next.RoundTrip(r)
			if err == nil && r.Method != http.MethodOptions && res.Header.Get("X-Kubernetes-Pf-Prioritylevel-Uid") != reserved {
				others.Add(1)
			}
			return res, err
		})
	})
	o, err := newObjects(conf, Options{Namespace: space})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, o)
	readIsReserved := func(want bool) func() bool {
		return func() bool {
			others.Store(0)
			_, err := o.lease(t.Context(), "tenure")
			return err == nil && (others.Load() == 0) == want
		}
	}
	testenv.Eventually(t, "without the FlowSchema, a read runs at another level", readIsReserved(false))

	schema := regexp.MustCompile("apiVersion: flowcontrol[^`]*").FindString(testenv.ReadRepository(t, "docs/stores/kubernetes.md"))
	admin, err := newObjects(config(t, kubetest.Admin), Options{})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, admin)
	testenv.Check(t, admin.client.Post().AbsPath(flowControl+"flowschemas").Param("fieldValidation", "Strict").
		SetHeader("Content-Type", "application/yaml").Body([]byte(strings.ReplaceAll(schema, "shop", space))).Do(t.Context()).Error())
	testenv.Eventually(t, "the API server applies the FlowSchema", readIsReserved(true))

	s, err := Open(t.Context(), conf, Options{Namespace: space})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	member := join(t, s, "a")
	_, err = member.Campaign(t.Context(), "n", tenure.CampaignOptions{})
	testenv.Check(t, err)
	testenv.Check(t, member.Close())
	if n := others.Load(); n > 0 {
		t.Errorf("%d requests of a member ran at another priority level", n)
	}
}

func TestRejectedChecksOfRightsDoNotDelayAMember(t *testing.T) {
	t.Parallel()
	conf := over(config(t, kubetest.Member), func(r *http.Request) *http.Response {
		if !strings.Contains(r.URL.String(), "lease-check") {
			return nil
		}
		rejected := answer(r, http.StatusTooManyRequests, "")
		rejected.Header.Set("Retry-After", "60")
		return rejected
	})
	s, err := Open(t.Context(), conf, Options{Namespace: namespace(t, allVerbs)})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	_, err = join(t, s, "a").Campaign(t.Context(), "n", tenure.CampaignOptions{})
	testenv.Check(t, err)
}
