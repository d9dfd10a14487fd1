//go:build unix

package test

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/logline"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestEachLineOfAMemberHasATime(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	timed := regexp.MustCompile(`^tenure: \d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}\+09:00 n: `)
	p := w.command("run", "n", "--", "sh", "-c", "echo own >&2").setenv("TZ=Asia/Tokyo", "JOURNAL_STREAM=1:1").begin().expect(0)
	for line := range strings.Lines(p.stderr.String()) {
		if line != "own\n" && !timed.MatchString(line) {
			t.Errorf("no time in %q", line)
		}
	}
	p.expectSays("\nown\n", "elected")

	leader := w.member("a", append([]string{"n"}, forever...)...)
	leader.stdout.await(leader, "works")
	late := w.do("run", "n", "--json", "--wait-timeout", "100ms", "--", "true").expect(cli.ExitRunTimeout)
	last := decode[logline.Line](t, lastLine(late.stderr.String()))
	if _, err := time.Parse(time.RFC3339, last.Time); err != nil || last.Level != "ERROR" || !strings.HasPrefix(last.Message, "not elected") {
		t.Errorf("the last line is %+v", last)
	}
}

func TestAWaitingMemberNamesEachOrderAndItsEnd(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	testenv.Check(t, os.WriteFile(w.path("crontab"), []byte("# tenure: c\n@daily true\n"), 0o600))
	w.do("drain", "a", "--yes", "--reason", "new disk").expect(0)
	by := " by " + cli.Operator()
	for name, args := range map[string][]string{
		"election e": {"run", "e", "--id", "a", "--", "true"},
		"group g":    {"run", "g", "--id", "a", "--shards", "2", "--", "true"},
		"job o":      {"once", "o", "--host", "a", "--every", "1h", "--", "true"},
		"job shop/c": {"cron", w.path("crontab"), "--name", "shop", "--host", "a"},
	} {
		_, short, _ := strings.Cut(name, " ")
		w.do("pause", short, "--yes", "--reason", "a migration").expect(0)
		p := w.start(args...)
		p.stderr.await(p, " a is drained"+by+": new disk; to end that, run: tenure undrain a\n")
		p.stderr.await(p, name+" is paused"+by+": a migration; to end that, run: tenure unpause "+short+"\n")
		w.do("unpause", short).expect(0)
		p.stderr.await(p, name+" is no longer paused\n")
		p.signal(syscall.SIGTERM)
		p.wait()
	}
}

func TestCampaignAndCronLogTheirWaitsAndEnds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.hooked("a", "--on-elected", "echo works")
	a.stdout.await(a, "works")
	b := w.hooked("b")
	b.stderr.await(b, " n: member b waits to lead; a leads\n")
	b.stop(syscall.SIGINT).expectSays(" n: uses the store "+w.store+"\n", "no longer waits to lead\n")
	a.stop(syscall.SIGINT).expectSays(" n: stopped by a signal; gave up the leadership\n")
	w.crontab("@every 1h true")
	p := w.cron()
	p.stderr.await(p, "waits for scheduled times")
	p.stop(syscall.SIGTERM).expectSays("cron: has stopped")
}
