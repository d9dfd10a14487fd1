//go:build unix

package test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

func TestTheRecipesForTheSecretChannelOfPostgreSQL(t *testing.T) {
	t.Parallel()
	blocks := testenv.Recipes(t, "docs/stores/postgresql.md", "(?s)it needs two databases[^\n]*\n```sh\n(.*?)```")
	if len(blocks) != 2 {
		t.Fatalf("the page has %d recipes, want 2", len(blocks))
	}
	copying, replacing := blocks[0], blocks[1]
	srv := pgtest.New(t)
	w := newWorldOver(t, t.TempDir(), srv.URL("postgres"))
	shell := w.postgresShell(srv, "PRODUCTION="+srv.URL("postgres"), "STAGING="+srv.URL("staging"))
	ask := func(database, sql string) string {
		return strings.TrimSpace(shell(`psql "$` + database + `" -XAtc "` + sql + `"`).stdout.String())
	}
	const secretSQL = "SELECT events FROM tenure.log WHERE revision = -1"
	work := []string{"web", "--ttl", lastingTTL.String(), "--", "sleep", "600"}
	a, b := w.lead("a", work...), w.member("b", work...)
	leaked := ask("PRODUCTION", secretSQL)
	// handOver moves the leadership, and reports whether somebody who knows the leaked name has heard of it.
	handOver := func(to string) (heard bool) {
		channel := leaked + " " + ask("PRODUCTION", "SELECT 'tenure'::regnamespace::oid")
		out := shell(fmt.Sprintf(`psql "$PRODUCTION" -X -c 'LISTEN "%s"' -c '\! tenure transfer web --to %s --yes' -c SELECT`, channel, to))
		return strings.Contains(out.stdout.String(), "Asynchronous notification")
	}

	ask("PRODUCTION", "CREATE DATABASE staging")
	shell(copying)
	shell(`tenure run other --store "$STAGING" -- true`)
	if copied := ask("STAGING", secretSQL); copied == "" || copied == leaked {
		t.Errorf("the copy has the secret %q, and the original %q", copied, leaked)
	}

	if !handOver("b") {
		t.Fatal("the leaked name is of no use even before it is replaced")
	}
	second := b.token()
	shell(replacing)
	if got := w.token("web"); got != second {
		t.Errorf("the replacement has changed the token from %d to %d", second, got)
	}
	if handOver("a") {
		t.Error("the old channel still gets the changes")
	}
	a.stderr.awaitTimes(a, "elected, token", 2) // it has not been restarted

	b.signal(syscall.SIGTERM)
	b.wait()
	b = w.member("b", work...)
	a.signal(syscall.SIGTERM)
	a.wait()
	if b.token() <= a.token() {
		t.Errorf("token %d follows token %d", b.token(), a.token())
	}
	b.signal(syscall.SIGTERM)
	b.wait()
}
