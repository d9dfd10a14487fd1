//go:build unix

package pgstore

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/store"
)

// test/bench counts the round trips that the early reads save.
func TestOpenUsesItsEarlyReadsAndLogsNoError(t *testing.T) {
	t.Parallel()
	srv := pgtest.New(t, "-c", "logging_collector=on", "-c", "log_filename=statements", "-c", "log_statement=all")
	url := srv.URL("postgres")
	role, its := newRole(t, url)
	administer(t, url, "CREATE SCHEMA theirs; CREATE TABLE theirs.state (format text); INSERT INTO theirs.state VALUES ('their format')")
	open(t, url, Options{Schema: logicalSchema, ReadOnly: true})
	open(t, url, Options{Schema: logicalSchema})
	openFails(t, url, Options{Schema: "theirs"}, store.ErrInvalid, "has not made")
	administer(t, url, within(`GRANT USAGE ON SCHEMA "tenure" TO `+role, logicalSchema))
	openFails(t, its, Options{Schema: logicalSchema}, store.ErrDenied, "GRANT SELECT")
	administer(t, url, within(grantsFor(role), logicalSchema))
	exec1(t, url, "SELECT 'an ordinary start'")
	open(t, its, Options{Schema: logicalSchema})

	exec1(t, url, "SELECT 'the last statement'")
	var log string
	testenv.Eventually(t, "the server writes its log", func() bool {
		text, err := os.ReadFile(filepath.Join(srv.Data(), "log", "statements"))
		log = string(text)
		return err == nil && strings.Contains(log, "the last statement")
	})
	if _, after, found := strings.Cut(log, "ERROR:"); found {
		t.Errorf("the server has logged an error: %.300s", after)
	}
	_, log, _ = strings.Cut(log, "an ordinary start")
	for part, want := range map[string]int{"ts_stat": 1, within(formatSQL, logicalSchema): 0, "rolcanlogin": 1} {
		if got := strings.Count(log, part); got != want {
			t.Errorf("Open has sent %d statements with %q, want %d", got, part, want)
		}
	}
}

func TestOpenAsksAgainIfAnEarlyReadFails(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	role, its := newRole(t, url)
	administer(t, url, Schema(DefaultSchema)+grantsFor(role)+"REVOKE EXECUTE ON FUNCTION ts_stat(text) FROM PUBLIC")
	put(t, open(t, its, Options{}), "k")
	administer(t, url, "UPDATE tenure.state SET format = 2")
	for _, user := range []string{url, its} {
		openFails(t, user, Options{}, store.ErrUnsupported, "has format 2")
	}
}
