//go:build unix

package kubestore

import (
	"errors"
	"net/http"
	"strings"
	"testing"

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

func TestTheLabelFollowsTheLeader(t *testing.T) {
	t.Parallel()
	space := pods(t, "a", "b")
	label := PodLabel{Namespace: space, Key: "jobs/leader", Value: "yes"}
	var now *LabeledPod
	for _, leader := range []string{"a", "b"} { // a is killed, and removes nothing
		label.Pod = leader
		next, err := LabelPod(t.Context(), config(t, kubetest.Admin), label)
		if err != nil {
			t.Fatal(err)
		}
		if now != nil {
			now.stop()
		}
		now = next
		if names, err := now.labeled(t.Context()); err != nil || len(names) != 1 || names[0].Name != leader {
			t.Errorf("%s leads, and the label is on %v, %v", leader, names, err)
		}
	}
	if err := now.Remove(); err != nil {
		t.Error(err)
	}
	if names, err := now.labeled(t.Context()); err != nil || len(names) != 0 {
		t.Errorf("after the last term the label is on %v, %v", names, err)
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
