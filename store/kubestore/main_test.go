//go:build unix

package kubestore

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
)

var apiServer = testenv.Shared(kubetest.Start)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m, 3)) }

func config(t testing.TB, token string) *rest.Config {
	t.Helper()
	server := apiServer(t)
	return &rest.Config{Host: server.URL, BearerToken: token, CAFile: server.CA}
}

var namespaces atomic.Int64

// namespace makes a namespace, in which the user "member" may do with Leases what the verbs say.
func namespace(t testing.TB, verbs string) string {
	t.Helper()
	if verbs == "" {
		return namespaceWith(t)
	}
	return namespaceWith(t, `"verbs": [`+verbs+`]`)
}

// namespaceWith is namespace for a role with several rules on Leases. They must allow to read the Lease "tenure".
func namespaceWith(t testing.TB, rules ...string) string {
	t.Helper()
	server := apiServer(t)
	name := fmt.Sprintf("test-%d", namespaces.Add(1))
	if _, err := server.Do(t.Context(), http.MethodPost, "/api/v1/namespaces", `{"metadata": {"name": "`+name+`"}}`); err != nil {
		t.Fatal(err)
	}
	if len(rules) == 0 {
		return name
	}
	at := "/apis/rbac.authorization.k8s.io/v1/namespaces/" + name
	const leases = `{"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], `
	role := `{"metadata": {"name": "r"}, "rules": [` + leases + strings.Join(rules, "}, "+leases) + `}]}`
	binding := `{"metadata": {"name": "r"}, "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "r"},
		"subjects": [{"kind": "User", "apiGroup": "rbac.authorization.k8s.io", "name": "member"}]}`
	for _, part := range [][2]string{{"/roles", role}, {"/rolebindings", binding}} {
		if _, err := server.Do(t.Context(), http.MethodPost, at+part[0], part[1]); err != nil {
			t.Fatal(err)
		}
	}
	o, err := newObjects(config(t, kubetest.Member), Options{Namespace: name})
	if err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, "the API server notices the role", func() bool {
		_, err := o.lease(t.Context(), "tenure")
		return err == nil
	})
	if err := o.Close(); err != nil {
		t.Error(err)
	}
	return name
}

// allVerbs are those of the role that kubebuilder makes, without patch.
const allVerbs = `"get", "list", "watch", "create", "update", "delete"`

func open(t testing.TB, token string, opts Options) *Store {
	t.Helper()
	s, err := Open(t.Context(), config(t, token), opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}
