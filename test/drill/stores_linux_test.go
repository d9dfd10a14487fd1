package drill

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// startServers starts the servers for all sites that do not harm theirs.
func startServers(t *testing.T) map[storeenv.Kind]*storeenv.Store {
	servers := map[storeenv.Kind]*storeenv.Store{}
	for _, kind := range kinds {
		servers[kind] = storeenv.Own(t, kind)
	}
	postgres := servers[storeenv.Postgres].Server.(*pgtest.Server)
	testenv.Check(t, postgres.Shutdown(t.Context()))
	testenv.Check(t, postgres.Run(t.Context(), "-c", "max_connections=1000"))
	return servers
}

// restartStore keeps the site's own server away for some time.
func (s *site) restartStore(outage time.Duration) {
	if postgres, ok := s.store.Server.(*pgtest.Server); ok {
		testenv.Check(s.t, postgres.Shutdown(s.t.Context()))
	} else {
		s.store.Stop()
	}
	s.pass(outage)
	s.store.Restart()
}

// An account can lose the right to write, and still read.
type account struct {
	url           string
	revoke, grant func()
}

// newAccount needs the site's own server.
func (s *site) newAccount() account {
	if postgres, ok := s.store.Server.(*pgtest.Server); ok {
		return s.postgresAccount(postgres)
	}
	return s.etcdAccount(s.store.Server.(*etcdtest.Cluster))
}

func (s *site) postgresAccount(server *pgtest.Server) account {
	sql := func(statement string) {
		_, err := server.SQL(s.t.Context(), statement)
		testenv.Check(s.t, err)
	}
	s.tenure("run", "first", "--", "true") // makes the tables
	sql("CREATE ROLE app LOGIN PASSWORD '" + pgtest.Password + "' IN ROLE pg_read_all_data, pg_write_all_data")
	return account{
		url:    s.store.URL + "&user=app",
		revoke: func() { sql("REVOKE pg_write_all_data FROM app") },
		grant:  func() { sql("GRANT pg_write_all_data TO app") },
	}
}

// etcdAccount switches logins on, so it also gives the site's URL a user.
func (s *site) etcdAccount(server *etcdtest.Cluster) account {
	const root = `{"name": "root", "password": "secret"}`
	header := http.Header{}
	post := func(path, body string) []byte {
		answer, err := testenv.Request{Method: http.MethodPost, URL: server.Endpoints()[0] + "/v3/auth/" + path, Body: body, Header: header}.Do(s.t.Context())
		testenv.Check(s.t, err)
		return []byte(answer.Body)
	}
	permit := func(right string) {
		var login struct{ Token string }
		testenv.Check(s.t, json.Unmarshal(post("authenticate", root), &login))
		header.Set("Authorization", login.Token)
		defer clear(header)
		post("role/grant", `{"name": "app", "perm": {"permType": "`+right+`", "key": "AA==", "range_end": "AA=="}}`) // all keys
	}
	post("user/add", root)
	post("user/grant", `{"user": "root", "role": "root"}`)
	post("role/add", `{"name": "app"}`)
	post("user/add", `{"name": "app", "password": "secret"}`)
	post("user/grant", `{"user": "app", "role": "app"}`)
	post("enable", "{}")
	permit("READWRITE")
	url := strings.Replace(s.store.URL, "://", "://app@", 1)
	s.store.URL = strings.Replace(s.store.URL, "://", "://root@", 1)
	s.env = append(s.env, "TENURE_ETCD_PASSWORD=secret")
	return account{url: url, revoke: func() { permit("READ") }, grant: func() { permit("READWRITE") }}
}
