//go:build unix

package rotations

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
)

// consul has no users, so a policy stands for one, and its tokens are the secrets.
func consul(t *testing.T, certs *testenv.Certs) server {
	ports, err := testenv.FreePorts(1)
	testenv.Check(t, err)
	admin := randomSecret()
	s := consultest.New(t, 1, "-hcl", fmt.Sprintf(`
		acl { enabled = true, default_policy = "deny", tokens { initial_management = %q } }
		ports { https = %d }
		tls { https { ca_file = %q, cert_file = %q, key_file = %q, verify_incoming = true } }
	`, admin, ports[0], certs.CA, certs.Server, certs.ServerKey))[0]
	do := func(method, path string, body object) string {
		answer, err := testenv.Request{
			Method: method, URL: "http://" + s.Addr() + "/v1/acl/" + path, Body: toJSON(t, body), Header: http.Header{"X-Consul-Token": {admin}},
		}.Do(t.Context())
		testenv.Check(t, err)
		return answer.Body
	}
	policy := func(l login, right string) object {
		return object{"Name": l.user, "Rules": fmt.Sprintf(`key_prefix "%s/" { policy = %q }`, l.store, right)}
	}
	ids := map[string]string{} // of policies by user, and of tokens by secret
	addToken := func(l login) {
		ids[l.secret] = randomSecret()
		do(http.MethodPut, "token", object{"AccessorID": ids[l.secret], "SecretID": l.secret, "Policies": []object{{"Name": l.user}}})
	}
	removeToken := func(l login) { do(http.MethodDelete, "token/"+ids[l.secret], nil) }
	return server{
		create: func(l login) {
			var created struct{ ID string }
			testenv.Check(t, json.Unmarshal([]byte(do(http.MethodPut, "policy", policy(l, "write"))), &created))
			ids[l.user] = created.ID
			addToken(l)
		},
		remove: removeToken,
		revoke: func(l login) { do(http.MethodPut, "policy/"+ids[l.user], policy(l, "read")) },
		setSecret: func(old, next login) {
			addToken(next)
			removeToken(old)
		},
		reload: func() { restart(t, s) },
		client: func(home string, l login) settings {
			return settings{"consuls://" + testenv.Address(ports[0]) + "/" + l.store + "?", []string{"CONSUL_HTTP_TOKEN_FILE=" + write(t, home+"/token", l.secret)}}
		},
		badLogin: "ACL not found", noRight: "permission denied",
	}
}
