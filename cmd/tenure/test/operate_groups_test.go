//go:build unix

package test

import (
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// awaitPrinted runs a command line until its output has all these texts.
func (w *world) awaitPrinted(line string, texts ...string) {
	w.t.Helper()
	testenv.Eventually(w.t, line+" to print "+strings.Join(texts, " and "), func() bool {
		p := w.do(strings.Fields(line)...)
		p.wait()
		for _, text := range texts {
			if !strings.Contains(p.stdout.String(), text) {
				return false
			}
		}
		return true
	})
}

func TestARestartedCommandOfASlotShowsAsFailing(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	w := newWorld(t)
	p := w.start("run", "g", "--slots", "2", "--restart", "always", "--id", "a", "--ttl", keptTTL, "--listen", "127.0.0.1:0", "--", "sh", "-c", "exit 37")
	p.stderr.awaitTimes(p, "command ended with exit code 37", 2)
	for _, line := range []string{"status", "shards g"} {
		w.awaitPrinted(line, "failing since 2", "on a: command failed: exit code 37")
	}
	counted, s := regexp.MustCompile(`(?m)^tenure_term_failures_total\{election="g".*\} [1-9]`), p.site()
	testenv.Eventually(t, "the metric", func() bool {
		_, text := s.ask("GET", "/metrics")
		return counted.MatchString(text)
	})
	p.signal(syscall.SIGTERM)
	if code := p.wait(); code != 37 && code != 128+15 { // the signal may meet a running command
		t.Errorf("the exit code is %d", code)
	}
}

func TestAFailedCommandFreesItsSlotForAWaitingMember(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	w := newWorld(t)
	p := w.start("run", "g", "--slots", "1", "--restart", "always", "--id", "a", "--ttl", keptTTL, "--", "sh", "-c",
		`echo began; until [ -e go ]; do sleep 0.05; done; rm go; exit 1`)
	p.stdout.await(p, "began")
	w.joinGroup("b", "--slots", "1")
	testenv.Eventually(t, "the second member", func() bool { return len(w.group().Members) == 2 })
	w.write("go", "")
	w.awaitSpread(map[string]int{"a": 0, "b": 1})
}

func TestShardsListsUnhealthyAndDrainedMembers(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	w := newWorld(t)
	w.joinGroup("a", "--shards", "1")
	w.start("run", "g", "--shards", "1", "--id", "b", "--ttl", lastingTTL.String(), "--health-cmd", "test ! -e sick", "--health-grace", "1ms", "--", "sleep", "1000")
	testenv.Eventually(t, "both members", func() bool { return strings.Count(w.do("shards", "g", "--json").stdout.String(), `"weight"`) == 2 })
	w.write("sick", "")
	w.do("drain", "a", "-y").expect(0)
	w.awaitPrinted("shards g", "a (draining)", "b (ineligible)")
	w.do("status", "g").expect(0).matches(`(?m)^a +draining .*\nb +ineligible `)
	w.do("status").expect(0).prints("drained: a; ineligible: b")
	w.awaitPrinted("shards g --json", `{"member":"a","state":"draining"}`)
	w.do("undrain", "a", "-y").expect(0)
	w.awaitSpread(map[string]int{"a": 1})
}
