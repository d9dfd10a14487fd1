//go:build unix

package kubestore

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/store"
)

// pods makes a namespace with pods. No node runs them.
func pods(t *testing.T, names ...string) (space string) {
	t.Helper()
	space = namespace(t, "")
	at := "/api/v1/namespaces/" + space
	if _, err := apiServer(t).Do(t.Context(), http.MethodPost, at+"/serviceaccounts", `{"metadata": {"name": "default"}}`); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		pod := `{"metadata": {"name": "` + name + `"}, "spec": {"containers": [{"name": "c", "image": "i"}]}}`
		if _, err := apiServer(t).Do(t.Context(), http.MethodPost, at+"/pods", pod); err != nil {
			t.Fatal(err)
		}
	}
	return space
}

// leadIn calls LabelPod, whose checks end at once, as if the process was killed.
func leadIn(t *testing.T, conf *rest.Config, space, pod string) *LabeledPod {
	t.Helper()
	p, err := LabelPod(t.Context(), conf, PodLabel{Namespace: space, Pod: pod, Key: "leader", Value: "yes"})
	testenv.Check(t, err)
	p.stop()
	<-p.done
	expectLabelOn(t, p.pod, pod)
	return p
}

func TestTheLabelFollowsTheLeader(t *testing.T) {
	t.Parallel()
	space, conf := pods(t, "a", "b", "command"), config(t, kubetest.Admin)
	testenv.Check(t, startedIn(t, space, "command", claim{Election: "e"}).Move(t.Context(), true, always))
	leadIn(t, conf, space, "a")
	leadIn(t, conf, space, "a") // it restarts, and has a label without a claim
	b := leadIn(t, conf, space, "b")
	testenv.Check(t, b.Remove())
	expectLabelOn(t, b.pod)
}

// delaying answers the first patch with a timeout, and keeps it for later.
type delaying struct {
	next http.RoundTripper
	send func() (*http.Response, error)
}

func (d *delaying) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Method != http.MethodPatch || d.send != nil {
		return d.next.RoundTrip(req)
	}
	late := req.Clone(context.WithoutCancel(req.Context()))
	d.send = func() (*http.Response, error) { return d.next.RoundTrip(late) }
	return nil, context.DeadlineExceeded
}

func TestALateRequestOfLabelPodChangesNothing(t *testing.T) {
	t.Parallel()
	for _, unlabelsB := range []bool{false, true} { // otherwise the request labels a
		space, direct, slow := pods(t, "a", "b"), config(t, kubetest.Admin), config(t, kubetest.Admin)
		var first delaying
		slow.Wrap(func(next http.RoundTripper) http.RoundTripper { first.next = next; return &first })
		endTermOfB := func() error { return nil }
		if unlabelsB {
			endTermOfB = leadIn(t, direct, space, "b").Remove
		}
		if _, err := LabelPod(t.Context(), slow, PodLabel{Namespace: space, Pod: "a", Key: "leader", Value: "yes"}); err == nil || first.send == nil {
			t.Fatalf("got %v, want the timeout of a patch", err)
		}
		testenv.Check(t, endTermOfB())
		b := leadIn(t, direct, space, "b")
		res, err := first.send()
		testenv.Check(t, err)
		testenv.Check(t, res.Body.Close())
		expectLabelOn(t, b.pod, "b")
	}
}

func TestLabelPodIsRefused(t *testing.T) {
	t.Parallel()
	space := pods(t)
	for name, c := range map[string]struct {
		token string
		label PodLabel
		is    error
		says  string
	}{
		"no rights":     {kubetest.Member, PodLabel{Key: "leader"}, store.ErrDenied, podRule},
		"no such pod":   {kubetest.Admin, PodLabel{Pod: "c", Key: "leader"}, store.ErrInvalid, `no such pod: "c"`},
		"invalid key":   {kubetest.Admin, PodLabel{Key: "a b"}, store.ErrInvalid, `invalid label "a b"=""`},
		"invalid value": {kubetest.Admin, PodLabel{Key: "leader", Value: "a b"}, store.ErrInvalid, `invalid label "leader"="a b"`},
	} {
		c.label.Namespace = space
		if _, err := LabelPod(t.Context(), config(t, c.token), c.label); !errors.Is(err, c.is) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %v, want %v that says %q", name, err, c.is, c.says)
		}
	}
}
