//go:build unix

package rotations

import (
	"context"
	"encoding/json"
	"net/http"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

func etcd(t *testing.T, certs *testenv.Certs) server {
	// With this flag etcd still demands a client certificate, but does not take its name for a user.
	opts := etcdtest.Options{ClientCerts: true, Password: randomSecret(), Flags: []string{"--client-cert-auth=false"}}
	s := etcdtest.New(t, opts)
	post := func(path string, body object, header http.Header) string {
		conf, err := s.TLS()
		testenv.Check(t, err)
		answer, err := testenv.Request{
			Method: http.MethodPost, URL: s.Endpoints()[0] + "/v3/auth/" + path, Body: toJSON(t, body), Header: header, TLS: conf,
		}.Do(t.Context())
		testenv.Check(t, err)
		return answer.Body
	}
	asRoot := func(path string, body object) {
		var root struct{ Token string }
		testenv.Check(t, json.Unmarshal([]byte(post("authenticate", object{"name": "root", "password": opts.Password}, nil)), &root))
		post(path, body, http.Header{"Authorization": {root.Token}})
	}
	return server{
		create: func(l login) {
			asRoot("role/add", object{"name": l.user})
			asRoot("role/grant", object{"name": l.user, "perm": object{"permType": "READWRITE", "key": []byte(l.store), "range_end": []byte(l.store + "~")}})
			asRoot("user/add", object{"name": l.user, "password": l.secret})
			asRoot("user/grant", object{"user": l.user, "role": l.user})
		},
		remove:    func(l login) { asRoot("user/delete", object{"name": l.user}) },
		revoke:    func(l login) { asRoot("user/revoke", object{"name": l.user, "role": l.user}) },
		setSecret: func(_, l login) { asRoot("user/changepw", object{"name": l.user, "password": l.secret}) },
		reload: func() {
			copyCerts(t, s.Certs, certs)
			restart(t, s)
		},
		client: func(home string, l login) settings {
			return settings{"etcds://" + l.user + "@" + s.Hosts() + "/" + l.store + "?", []string{"TENURE_ETCD_PASSWORD_FILE=" + write(t, home+"/password", l.secret)}}
		},
		badLogin: "authentication failed", noRight: "permission denied",
	}
}

// serve has no users.
func serve(t *testing.T, certs *testenv.Certs) server {
	s := testenv.Own(t, func(context.Context) (*testenv.Server, error) { return testenv.NewServer("serve") })
	addrs := testenv.Addresses(t, 2)
	return server{
		create: func(login) {},
		reload: func() { // members wait until it answers
			s.Kill()
			testenv.Check(t, s.Launch(testenv.Command(*command, "serve", "--data", s.Data(), "--name", "a", "--client", addrs[0], "--peers", "a="+addrs[1],
				"--client-ca", certs.CA, "--client-cert", certs.Server, "--client-key", certs.ServerKey)))
		},
		client: func(_ string, l login) settings { return settings{url: "etcds://" + addrs[0] + "/" + l.store + "?"} },
	}
}
