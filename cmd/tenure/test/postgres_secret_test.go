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

func TestTheRecipeForTheSecretChannelOfPostgreSQL(t *testing.T) {
	t.Parallel()
	blocks := testenv.Recipes(t, "docs/stores/postgresql.md", "(?s)it needs your database[^\n]*\n```sh\n(.*?)```")
	if len(blocks) != 1 {
		t.Fatalf("the page has %d recipes, want 1", len(blocks))
	}
	srv := pgtest.New(t)
	w := newWorldOver(t, t.TempDir(), srv.URL("postgres"))
	shell := w.postgresShell(srv, "PRODUCTION="+srv.URL("postgres"))
	work := []string{"web", "--ttl", lastingTTL.String(), "--", "sleep", "600"}
	a, b := w.lead("a", work...), w.member("b", work...)
	leaked := strings.TrimSpace(shell(`psql "$PRODUCTION" -XAtc "SELECT secret FROM tenure.channel_1"`).stdout.String())
	// handOver moves the leadership, and reports whether somebody who knows the leaked name has heard of it.
	handOver := func(to string) (heard bool) {
		out := shell(fmt.Sprintf(`psql "$PRODUCTION" -X -c 'LISTEN "%s"' -c '\! tenure transfer web --to %s --yes' -c SELECT`, leaked, to))
		return strings.Contains(out.stdout.String(), "Asynchronous notification")
	}

	if !handOver("b") {
		t.Fatal("the leaked name is of no use even before it is replaced")
	}
	second := b.token()
	shell(blocks[0])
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
