//go:build unix

package test

import (
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/testenv"
)

// withoutStore returns a command that TENURE_STORE has not reached, as after sudo. Its local store is below the world's directory.
func (w *world) withoutStore(line string) *proc {
	return w.command(strings.Fields(line)...).unsetenv(stores.StoreEnv).setenv(stores.StateEnv + "=" + w.path("state"))
}

// Otherwise each host would lead in a file of its own, and a pause would stop nobody.
func TestWritersRefuseToRunWithoutAStore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.crontab("* * * * * true")
	for _, line := range []string{
		"run n -- true", "run n --shards 2 -- true", "once n --now -- true", "campaign n", "cron crontab --name n", "agent --socket agent.sock",
		"pause n -y", "unpause n", "drain a -y", "undrain a", "transfer n --to a -y", "depose n -y", "resign n --id a",
		"history n --clear -y", "state put c a k v", "jobs n --run", "shards g --count 2 -y", "move --to local -y", "verify", "bench",
	} {
		code := cli.ExitUsage
		if strings.HasSuffix(line, "-- true") {
			code = cli.ExitRunFailed
		}
		expectOneError(t, w.withoutStore(line).begin().expect(code), "no store is named", "give --store or set TENURE_STORE", `"local"`)
		if files := w.files(); len(files) != 1 {
			t.Fatalf("%s has left %q", line, files)
		}
	}
	w.withoutStore("cron --check crontab --name n").begin().expect(0)
}

// A client may hide its agent's standard error, so the refusal must be the answer to its request.
func TestAgentWithoutAStoreTellsItsClient(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.withoutStore("agent --stdio -q")
	input, err := p.cmd.StdinPipe()
	testenv.Check(t, err)
	p.begin()
	_, err = io.WriteString(input, `{"op":"lead","v":1,"election":"n"}`+"\n")
	testenv.Check(t, err)
	p.stdout.await(p, `"code":"store","message":"no store is named`)
	if files := w.files(); len(files) > 0 {
		t.Errorf("left %q", files)
	}
}

func TestReadersFallBackToTheLocalStore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	file := w.path("state/tenure/tenure.db")
	note := "reads the local store, sqlite:" + file
	for line, code := range map[string]int{
		"status": 0, "status n": 0, "status --drains": 0, "history n": 0, "jobs": 0, "shards": 0, "leader n": cli.ExitNobody,
		"nodes c": cli.ExitNobody, "state list c": cli.ExitNobody, "jobs --check": cli.ExitNoKey, "wait n --timeout 1s": cli.ExitTimeout,
	} {
		w.withoutStore(line).begin().expect(code).expectSays(note, "give --store or set TENURE_STORE")
		if _, err := os.Stat(file); err == nil {
			t.Fatalf("%s has created the file", line)
		}
	}
	w.withoutStore("pause other -y --store local").begin().expect(0)
	w.withoutStore("status").begin().expect(0).expectSays(note) // the file has an order now, but still no member

	member := w.withoutStore("run n --store local --id a --ttl " + keptTTL + " -- sleep 600").begin()
	observer := w.withoutStore("campaign n --observe --on-follower env").begin()
	observer.stdout.await(observer, "TENURE_LEADER=a\n")
	if got := w.withoutStore("status").begin().expect(0).stderr.String(); got != "" {
		t.Errorf("status has found a member, and says %q", got)
	}
	for _, p := range []*proc{observer, member} {
		p.signal(syscall.SIGTERM)
		p.wait()
	}
}

func TestMoveKnowsTheLocalStore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("run", "n", "--id", "before", "--", "true").expect(0)
	w.withoutStore("move n --from " + w.store + " --to local --now -y").begin().expect(0)
	w.withoutStore("history n --store local").begin().expect(0).matches("before")
	w.withoutStore("move --from local --to sqlite:state/tenure/tenure.db -y").begin().expect(cli.ExitFailed).expectSays("both the old store and the new one")
}
