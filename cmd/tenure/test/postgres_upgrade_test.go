//go:build unix

package test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

// postgresShell returns a function that runs a script, which must succeed. The script can call tenure and the programs of a server.
func (w *world) postgresShell(srv *pgtest.Server, env ...string) func(script string) *proc {
	testenv.Check(w.t, os.Symlink(self(w.t), w.path("tenure")))
	path := w.dir + ":" + filepath.Dir(srv.Tool(w.t.Context(), "psql").Path) + ":" + os.Getenv("PATH")
	return func(script string) *proc {
		w.t.Helper()
		p := w.command().setenv(append([]string{"PATH=" + path, noRulesEnv + "=1"}, env...)...)
		p.cmd.Path, p.cmd.Args = "/bin/sh", []string{"sh", "-ec", script}
		return p.begin().expect(0)
	}
}

func TestTheRecipeForAMajorUpgradeOfPostgreSQL(t *testing.T) {
	t.Parallel()
	blocks := testenv.Recipes(t, "docs/stores/postgresql.md", "(?s)it needs two servers[^\n]*\n```sh\n(.*?)```")
	if len(blocks) != 3 {
		t.Fatalf("the recipe has %d blocks, want 3", len(blocks))
	}
	copying, trying, switching := blocks[0], blocks[1], blocks[2]
	older, newer := pgtest.New(t, "-c", "wal_level=logical"), pgtest.NewRecent(t)
	base := func(srv *pgtest.Server) string {
		url, _, _ := strings.Cut(srv.URL("app"), "/app")
		return url
	}
	w := newWorldOver(t, t.TempDir(), older.URL("app"))
	shell := w.postgresShell(newer, "OLD="+base(older), "NEW="+base(newer))
	shell(`psql "$OLD/postgres" -c "CREATE DATABASE app"; psql "$NEW/postgres" -c "CREATE DATABASE app"
		psql "$OLD/app" -c "CREATE TABLE orders (id int PRIMARY KEY)"`)
	a := w.lead("a", "web", "--ttl", lastingTTL.String(), "--", "sleep", "600")

	shell(copying)
	for _, trial := range []string{"verify", "bench"} {
		for cause, url := range map[string]string{"logical subscriber": newer.URL("app"), "publication": older.URL("app") + "&schema=other"} {
			if p := w.do(trial, "--store", url).expect(1); count(p, cause) == 0 || count(p, "empty database") == 0 {
				t.Errorf("%s does not name the %s and the remedy: %s", trial, cause, p.stderr.String())
			}
		}
	}
	shell(trying)
	const job = `tenure once report --every 87600h --store "$DB/app" -- sh -c 'echo ran >>runs'`
	shell(`DB=$OLD; ` + job + `; psql "$OLD/app" -c "INSERT INTO orders VALUES (4711)"`)
	shell(switching)

	b := w.lead("b", "web", "--store", newer.URL("app"), "--", "sleep", "600")
	a.stderr.await(a, "lost") // nobody has restarted it
	if b.token() <= a.token() || count(b, "subscriber") > 0 {
		t.Errorf("after token %d on the old server, the new leader logs:\n%s", a.token(), b.stderr.String())
	}
	shell(`DB=$NEW; ` + job + `; test "$(cat runs)" = ran; psql "$NEW/app" -c "TABLE orders"`).prints("4711")
	b.signal(syscall.SIGTERM)
	b.wait()
}
