//go:build unix

package rotations

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
)

// kubernetes has service accounts as users. Each token is bound to a Secret, and ends with it.
func kubernetes(t *testing.T, certs *testenv.Certs) server {
	const (
		accounts = "/api/v1/namespaces/default/serviceaccounts"
		secrets  = "/api/v1/namespaces/default/secrets"
		bindings = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings"
	)
	s := testenv.Own(t, kubetest.Start)
	proxy := testenv.ProxyTo(t, strings.TrimPrefix(s.URL, "https://"))
	do := func(method, path string, body object) string {
		answer, err := s.Do(t.Context(), method, path, toJSON(t, body))
		testenv.Check(t, err)
		return answer
	}
	tokens := map[string]string{}
	token := func(l login) string {
		if tokens[l.secret] == "" {
			do(http.MethodPost, secrets, object{"metadata": object{"name": l.secret}})
			request := object{"spec": object{"boundObjectRef": object{"apiVersion": "v1", "kind": "Secret", "name": l.secret}}}
			var answer struct{ Status struct{ Token string } }
			testenv.Check(t, json.Unmarshal([]byte(do(http.MethodPost, accounts+"/"+l.user+"/token", request)), &answer))
			tokens[l.secret] = answer.Status.Token
		}
		return tokens[l.secret]
	}
	return server{
		create: func(l login) {
			subject := object{"kind": "ServiceAccount", "name": l.user}
			if l.byCertificate {
				subject = object{"kind": "User", "name": "tenure test client"}
			}
			name := object{"name": l.user}
			do(http.MethodPost, accounts, object{"metadata": name})
			do(http.MethodPost, bindings, object{"metadata": name, "subjects": []object{subject}, "roleRef": object{"kind": "ClusterRole", "name": "cluster-admin"}})
		},
		remove:    func(l login) { do(http.MethodDelete, accounts+"/"+l.user, object{}) },
		revoke:    func(l login) { do(http.MethodDelete, bindings+"/"+l.user, object{}) },
		setSecret: func(old, _ login) { do(http.MethodDelete, secrets+"/"+old.secret, object{}) },
		reload: func() { // the server watches these files; a restart could take longer than the TTL
			write(t, s.Certs.CA, read(t, certs.CA))
			write(t, s.File("apiserver.key"), read(t, certs.ServerKey))
			write(t, s.CA, read(t, certs.Server))
			testenv.Eventually(t, "the API server shows its new certificate", func() bool {
				_, err := s.Do(t.Context(), http.MethodGet, "/version", "")
				return err == nil
			})
			proxy.Break()
		},
		client: func(home string, l login) settings {
			file := write(t, home+"/kubeconfig", fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: "https://%s"}}]
users: [{name: test, user: {tokenFile: %q}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
`, proxy.Addr, write(t, home+"/token", token(l))))
			return settings{url: "kube://default/" + l.store + "?kubeconfig=" + file + "&"}
		},
		badLogin: "does not accept the credentials", noRight: "forbidden", certificateIsUser: true,
	}
}
