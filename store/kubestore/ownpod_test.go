//go:build unix

package kubestore

import (
	"net/http"
	"slices"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
)

// startedIn returns the handle of a process that has started in a pod.
func startedIn(t *testing.T, space, pod string, c claim) *ownPod {
	t.Helper()
	labels, err := newLabeler(config(t, kubetest.Admin), PodLabel{Namespace: space, Pod: pod, Key: "leader", Value: "yes"})
	testenv.Check(t, err)
	p := &ownPod{labeler: labels, claim: c}
	testenv.Check(t, p.Clear(t.Context()))
	return p
}

// frozenFor is the function held of a leader that freezes after its first call, while something else happens.
func frozenFor(meanwhile func()) func() bool {
	frozen := false
	return func() bool {
		if frozen {
			return false
		}
		frozen = true
		meanwhile()
		return true
	}
}

func expectLabelOn(t *testing.T, p *ownPod, want ...string) {
	t.Helper()
	labeled, err := p.labeled(t.Context())
	testenv.Check(t, err)
	var names []string
	for _, pod := range labeled {
		names = append(names, pod.Name)
	}
	if !slices.Equal(names, want) {
		t.Errorf("the label is on %q, want %q", names, want)
	}
}

func TestALateRequestLabelsNoFormerLeader(t *testing.T) {
	t.Parallel()
	a := startedIn(t, pods(t, "a"), "a", claim{Election: "e"})
	testenv.Check(t, a.Move(t.Context(), true, frozenFor(func() { testenv.Check(t, a.Clear(t.Context())) })))
	expectLabelOn(t, a)
}

func TestAFormerLeaderLeavesTheLabelOfItsSuccessor(t *testing.T) {
	t.Parallel()
	space := pods(t, "a", "b")
	a, b := startedIn(t, space, "a", claim{Election: "e"}), startedIn(t, space, "b", claim{Election: "e"})
	testenv.Check(t, b.Move(t.Context(), true, always)) // then b is killed, and a is elected
	testenv.Check(t, a.Move(t.Context(), true, frozenFor(func() {
		testenv.Check(t, startedIn(t, space, "b", b.claim).Move(t.Context(), true, always))
	})))
	expectLabelOn(t, a, "b")
}

func TestALeaderTakesTheLabelOnlyFromItsOwnElection(t *testing.T) {
	t.Parallel()
	space := pods(t)
	add := func(name, metadata string) {
		_, err := apiServer(t).Do(t.Context(), http.MethodPost, "/api/v1/namespaces/"+space+"/pods",
			`{"metadata": {"name": "`+name+`", `+metadata+`}, "spec": {"containers": [{"name": "c", "image": "i"}]}}`)
		testenv.Check(t, err)
	}
	deployed := func(name, deployment, hash string, c claim) *ownPod {
		add(name, `"generateName": "`+deployment+`-`+hash+`-", "labels": {"pod-template-hash": "`+hash+`"}`)
		return startedIn(t, space, name, c)
	}
	add("database", `"labels": {"leader": "yes"}`)
	for _, p := range []*ownPod{
		deployed("other-election", "web", "1", claim{Election: "f", Store: "s"}),
		deployed("other-store", "shop", "1", claim{Election: "e", Store: "t"}),
		deployed("same-store", "blue", "1", claim{Election: "e", Store: "s"}),
		deployed("same-workload", "web", "1", claim{Election: "e", Store: "u"}),
	} {
		testenv.Check(t, p.Move(t.Context(), true, always))
	}
	leader := deployed("leader", "web", "2", claim{Election: "e", Store: "s"})
	testenv.Check(t, leader.Move(t.Context(), true, always))
	expectLabelOn(t, leader, "database", "leader", "other-election", "other-store")
}
