//go:build unix

package languages

import (
	"regexp"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/fence"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

const outboxPage = "docs/guide/outbox.md"

func TestOutboxAppliesEachEventOnce(t *testing.T) {
	t.Parallel()
	db, tables := pgtest.New(t), testenv.Recipes(t, outboxPage, "(?s)```sql\n(.*?)```")
	receiver := newService(t, manualProgram{install: func(s *service) { s.sql(tables[1] + fence.CreateTable) }}, db, "receiver")
	sender := newService(t, manualProgram{line: "./main", install: func(s *service) {
		s.sql(tables[0])
		s.build(s.write("outbox.go", []byte(firstCode(t, outboxPage, "go"))),
			s.write("main.go", []byte(testenv.ReadRepository(t, "test/languages/testdata/outbox.go.txt"))))
	}}, db, "sender")
	sender.env = append(sender.env, "RECEIVER_URL="+db.URL("receiver"))
	expect := func(when, marked, credited string) {
		t.Helper()
		if got := sender.sql("SELECT string_agg(id::text, ' ' ORDER BY id) FROM outbox WHERE published"); got != marked {
			t.Fatalf("%s: the marked events are %q, want %q", when, got, marked)
		}
		if got := receiver.sql("SELECT string_agg(account || amount, ' ' ORDER BY account) FROM credits"); got != credited {
			t.Fatalf("%s: the receiver has credited %q, want %q", when, got, credited)
		}
	}
	awaitEmpty := func() {
		t.Helper()
		testenv.Eventually(t, "all events are marked", func() bool { return sender.rows("outbox WHERE NOT published") == 0 })
	}

	// ID 1 belongs to a transaction that has not committed yet.
	sender.sql("INSERT INTO outbox VALUES (2, 'b', 20), (3, 'c', 30), (4, 'd', 40)")
	killed := sender.start("env", "KILL_AFTER=3", "./main")
	testenv.Eventually(t, "the first leader ends", killed.HasEnded)
	if err := killed.Wait(); err == nil || err.Error() != "signal: killed" {
		t.Fatalf("the first leader has ended with %v, want a kill", err)
	}
	expect("after the kill", "2", "b20 c30")

	successor := sender.startReplica()
	successor.await("published 3 ", 1)
	awaitEmpty()
	expect("after the takeover", "2 3 4", "b20 c30 d40")

	sender.sql("INSERT INTO outbox VALUES (1, 'a', 10)")
	awaitEmpty()
	expect("after a late commit", "1 2 3 4", "a10 b20 c30 d40")

	former := regexp.MustCompile(`in term (\S+)`).FindStringSubmatch(killed.out.String())[1]
	if out := sender.run("./main", former); !strings.Contains(out, fence.ErrStale.Error()) {
		t.Errorf("a late event of the first leader: %s, want %v", out, fence.ErrStale)
	}
	expect("after a former leader's event", "1 2 3 4", "a10 b20 c30 d40")
}
