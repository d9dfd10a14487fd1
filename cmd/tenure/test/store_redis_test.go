//go:build unix

package test

import (
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
)

func TestQuietHidesNoWarningOfTheStore(t *testing.T) {
	t.Parallel()
	url := "redis://" + redistest.New(t, "--rename-command", "INFO", "").Addr() + "/?name=shop"
	w := newWorldOver(t, t.TempDir(), url+"&replicas=0")
	w.do("run", "n", "--store", url+"&accept=data-loss", "--", "true").expect(0) // creates the store without a wait
	if said := w.do("run", "n", "-q", "--", "true").expect(0).stderr.String(); !strings.Contains(said, "may not call INFO") {
		t.Errorf("the member says %q", said)
	}
}

func TestRedisURLWithoutANameIsOnlyRead(t *testing.T) {
	t.Parallel()
	url := "redis://" + redistest.New(t).Addr() + "/"
	w := newWorldOver(t, t.TempDir(), url)
	w.do("run", "n", "--", "true").expect(125).expectSays("key=tenure")
	w.do("once", "j", "--now", "--", "true").expect(125).expectSays("key=tenure")
	w.do("pause", "n", "--yes").expect(cli.ExitFailed).expectSays("key=tenure")
	for query, hints := range map[string]bool{"": true, "?key=tenure": false, "?name=shop": false} {
		for _, args := range [][]string{{"status"}, {"status", "unknown"}} {
			p := w.do(append(args, "--store", url+query)...).expect(0)
			if said := p.stderr.String(); strings.Contains(said, "may have named stores") != hints {
				t.Errorf("%v over %q says %q", args, query, said)
			}
		}
	}
}

func TestRedis(t *testing.T) {
	t.Parallel()
	server := redistest.New(t)
	w := newWorldOver(t, t.TempDir(), "redis://"+server.Addr()+"/?name=jobs&accept=data-loss")
	a := w.lead("a", "nightly", "--", "sleep", "1000")
	b := w.member("b", "nightly", "--", "sleep", "1000")
	a.signal(syscall.SIGKILL) // its guard ends the session
	b.stderr.await(b, "elected, token")
	w.do("leader", "nightly", "--store", "redis://"+server.Addr()+"?name=jobs").expect(0).says("b\n")
	w.do("leader", "nightly", "--store", "redis://"+server.Addr()+"?key=jobs").expect(cli.ExitNobody) // the old form is another store
	b.signal(syscall.SIGTERM)
	b.wait()

	locked := redistest.New(t, "--requirepass", "s3cret")
	w.command("leader", "nightly", "--store", "redis://"+locked.Addr()).setenv("REDISCLI_AUTH=s3cret").begin().expect(cli.ExitNobody)
	sentinel, err := locked.Watch(t.Context(), 2) // which needs no password itself
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = sentinel.Close() })
	w.command("leader", "nightly", "--store", "redis://"+sentinel.Addr()+"/?name=jobs&master_name=main").setenv("REDISCLI_AUTH=s3cret").begin().expect(cli.ExitNobody)
	for url, says := range map[string]string{
		"redis://:wr0ng@" + locked.Addr():                    "WRONGPASS",
		"redis://:wr0ng@" + locked.Addr() + "/?name=":        "want name=NAME",
		"redis://:wr0ng@" + locked.Addr() + "/?name=a&key=a": "two different stores",
		"redis://:wr0ng@" + locked.Addr() + "/?key=":         "want key=NAME",
		"redis://:wr0ng@" + locked.Addr() + "/?replicas=x":   "want replicas=NUMBER",
		"redis://:wr0ng@" + locked.Addr() + "/?timeout=x":    "timeout",
		"redis://:wr0ng@": "want redis://[USER@]HOST",
		"redis://" + locked.Addr() + "/?sentinel_password=wr0ng&x": "x",
	} {
		p := w.do("status", "--store", url).expect(1)
		if text := p.stderr.String(); !strings.Contains(text, says) || strings.Contains(text, "wr0ng") {
			t.Errorf("--store %s: want an error that says %q and has no password: %s", url, says, text)
		}
	}
}
