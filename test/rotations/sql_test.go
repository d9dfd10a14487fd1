//go:build unix

package rotations

import (
	"context"
	"os"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

// pgLogin gives a user and its password to a client, and returns the client's variables.
type pgLogin func(t *testing.T, home string, l login) []string

func serviceFile(t *testing.T, home string, l login) []string {
	file := write(t, home+"/.pg_service.conf", "[app]\nuser="+l.user+"\npassword="+l.secret+"\n")
	return []string{"PGSERVICE=app", "PGSERVICEFILE=" + file}
}

func pgVariables(_ *testing.T, _ string, l login) []string {
	return []string{"PGUSER=" + l.user, "PGPASSWORD=" + l.secret}
}

func psql(t *testing.T, db *pgtest.Server, statements ...string) string {
	out, err := db.SQL(t.Context(), statements...)
	testenv.Check(t, err)
	return out
}

// pgUsers lets the users of a store act as one role, which owns its tables.
func pgUsers(t *testing.T, db *pgtest.Server, addr string, give pgLogin) server {
	psql(t, db, "CREATE DATABASE app", "GRANT CREATE ON DATABASE app TO PUBLIC")
	return server{
		create: func(l login) {
			psql(t, db, "DO $$ BEGIN CREATE ROLE "+l.store+"; EXCEPTION WHEN duplicate_object THEN END $$",
				"CREATE USER "+l.user+" PASSWORD '"+l.secret+"' IN ROLE "+l.store, "ALTER USER "+l.user+" SET ROLE "+l.store)
		},
		remove:    func(l login) { psql(t, db, "DROP USER "+l.user) },
		revoke:    func(l login) { psql(t, db, "REVOKE "+l.store+" FROM "+l.user) },
		setSecret: func(_, l login) { psql(t, db, "ALTER USER "+l.user+" PASSWORD '"+l.secret+"'") },
		client: func(home string, l login) settings {
			return settings{"postgres://" + addr + "/app?schema=" + l.store + "&", give(t, home, l)}
		},
		badLogin: "authentication failed", noRight: "permission denied|GRANT ",
	}
}

func postgres(t *testing.T, certs *testenv.Certs) server {
	db := pgtest.New(t)
	s := pgUsers(t, db, db.Addr(), serviceFile)
	s.reload = func() { testenv.Check(t, db.RequireTLS(t.Context(), certs.CA, certs.Server, certs.ServerKey)) }
	return s
}

func pgBouncer(give pgLogin) func(*testing.T, *testenv.Certs) server {
	return func(t *testing.T, certs *testenv.Certs) server {
		db := pgtest.New(t)
		writeFiles := func() (ini string) {
			for setting, text := range map[string]string{
				"auth_file":            psql(t, db, `SELECT format('"%s" "%s"', usename, passwd) FROM pg_shadow`) + "\n",
				"client_tls_ca_file":   read(t, certs.CA),
				"client_tls_cert_file": read(t, certs.Server),
				"client_tls_key_file":  read(t, certs.ServerKey),
			} {
				testenv.Check(t, os.WriteFile(db.File(setting), []byte(text), 0o644)) // the pooler may run as another user
				ini += setting + " = " + db.File(setting) + "\n"
			}
			return ini
		}
		pooler := testenv.Own(t, func(ctx context.Context) (*pgtest.Pooler, error) {
			return db.PoolUsers(ctx, writeFiles()+"client_tls_sslmode = verify-full")
		})
		s := pgUsers(t, db, pooler.Addr, give)
		s.reload = func() {
			writeFiles()
			restart(t, pooler)
		}
		return s
	}
}

func mysql(t *testing.T, certs *testenv.Certs) server {
	db := mysqltest.New(t, mysqltest.TLSArgs(certs)...)
	return server{
		create: func(l login) {
			db.Must(t, "CREATE USER "+l.user+" IDENTIFIED BY '"+l.secret+"' REQUIRE X509", "GRANT ALL ON app.* TO "+l.user)
		},
		remove:    func(l login) { db.Must(t, "DROP USER "+l.user) },
		revoke:    func(l login) { db.Must(t, "REVOKE UPDATE ON app.* FROM "+l.user) },
		setSecret: func(_, l login) { db.Must(t, "ALTER USER "+l.user+" IDENTIFIED BY '"+l.secret+"'") },
		reload:    func() { restart(t, db) },
		client: func(home string, l login) settings {
			write(t, home+"/.my.cnf", "[client]\nuser="+l.user+"\npassword="+l.secret+"\n")
			return settings{url: "mysql://" + db.Addr() + "/app?name=" + l.store + "&"}
		},
		badLogin: "access denied for user", noRight: "command denied",
	}
}
