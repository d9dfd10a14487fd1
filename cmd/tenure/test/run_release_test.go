//go:build unix

package test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/snapshot"
	"github.com/tenure-go/tenure/internal/testenv"
)

// pod starts a member of the election n, as a Deployment would. Without a check, its trial lasts a second.
func (w *world) pod(id, release string, rest ...any) *proc {
	w.t.Helper()
	return w.start(args("run", "n", "--id", id, "--release", release, "--listen", "127.0.0.1:0", "--ttl", keptTTL, "--heartbeat", "100ms",
		"--check-start", "1s", args(rest...))...)
}

func (p *proc) awaitReady() *proc {
	p.t.Helper()
	p.site().awaitStatus("/readyz", http.StatusOK)
	return p
}

// awaitNotReady waits until /readyz, the log and "tenure status" give a reason with all these parts.
func (w *world) awaitNotReady(p *proc, parts ...string) {
	w.t.Helper()
	for _, part := range parts {
		p.stderr.await(p, part)
		testenv.Eventually(w.t, part+" in /readyz", func() bool {
			code, body := p.site().ask("GET", "/readyz")
			return code == http.StatusServiceUnavailable && strings.Contains(body, part)
		})
		testenv.Eventually(w.t, part+" in the status", func() bool { return strings.Contains(w.do("status", "n").stdout.String(), part) })
	}
}

// expectTerms waits until the history has exactly the terms of these members.
func (w *world) expectTerms(want ...string) {
	w.t.Helper()
	var got []string
	testenv.Eventually(w.t, fmt.Sprint("the terms ", want), func() bool {
		got = nil
		for line := range strings.Lines(w.do("history", "n", "--json").stdout.String()) {
			got = append(got, decode[snapshot.TermJSON](w.t, line).Member)
		}
		return len(got) >= len(want)
	})
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Errorf("the terms are %v, want %v", got, want)
	}
}

func TestAGoodReleaseTakesOneHandOver(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a1 := w.pod("a1", "a", forever).awaitReady()
	a2 := w.pod("a2", "a", forever).awaitReady()
	b1, b2 := w.pod("b1", "b", forever).awaitReady(), w.pod("b2", "b", forever)
	b2.awaitReady()
	for _, standby := range []*proc{a1, a2, b2} {
		standby.signal(syscall.SIGTERM)
		standby.expect(0)
	}
	w.pod("a2", "a", forever).awaitReady() // its container restarts
	w.pod("b3", "b", forever).awaitReady()
	w.awaitCandidate("b3")
	w.expectTerms("a1", "b1")
	s := decode[snapshot.EntryJSON](t, w.do("status", "n", "--json").expect(0).stdout.String())
	if c := s.Candidates[0]; c.Member != "b1" || c.Release != "b" || c.Version != cli.Version().Version {
		t.Errorf("the leader is %+v", c)
	}
	b1.stderr.await(b1, "release b is proved")
}

func TestAReleaseThatExitsGivesTheWorkBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	old := w.lead("old", args("n", "--ttl", keptTTL, forever)...) // it knows nothing of releases
	line := args("--", "sh", "-c", "[ -e mended ] || exit 3; exec sleep 1000")
	w.pod("b1", "b", "--check-start", "1h", line).expect(3)
	old.stderr.awaitTimes(old, "elected, token", 2)
	b := w.pod("b1", "b", line)
	w.awaitNotReady(b, "has failed its trial on b1", "exit code 3", "kubectl rollout restart", "tenure transfer n --to b1")
	w.do("status").expect(0).expectPrints("not ready: b1")

	w.member("newer", args("n", "--ttl", keptTTL, forever)...)
	old.signal(syscall.SIGTERM)
	w.expectTerms("old", "b1", "old", "newer") // although b1 has waited longer

	w.write("mended", "")
	w.do("transfer", "n", "--to", "b1", "--yes").expect(0)
	b.awaitReady()
}

func (p *proc) expectPrints(part string) {
	p.t.Helper()
	if got := p.stdout.String(); !strings.Contains(got, part) {
		p.t.Errorf("%q does not print %q, but:\n%s", p.cmd.Args[1:], part, got)
	}
}

// minReadySeconds keeps the old pods for such a crash.
func TestAReleaseThatCrashesSoonAfterItsTrialIsNotReadyAgain(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.pod("a", "a", forever).awaitReady()
	b := w.pod("b", "b", "--", "sh", "-c", "until [ -e crash ]; do sleep 0.05; done; exit 3").awaitReady()
	w.write("crash", "")
	b.expect(3)
	a.stderr.awaitTimes(a, "elected, token", 2)
	w.awaitNotReady(w.pod("b", "b", forever), "has failed its trial on b", "exit code 3")
	w.pod("a2", "a", forever).awaitReady()
	w.expectTerms("a", "b", "a")
}

func TestAReleaseThatHangsGivesTheWorkBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.pod("a", "a", forever).awaitReady()
	b := w.pod("b", "b", "--restart", "always", "--check-cmd", "tcp://"+testenv.Addresses(t, 1)[0], forever)
	w.awaitNotReady(b, "has failed its trial on b", "--check-start of 1s")
	w.expectTerms("a", "b", "a")
}

func TestOnlyACheckThatRunsProvesARelease(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.pod("a", "a", "--check-start", "1h", "--check-cmd", "./check", forever)
	w.awaitNotReady(a, "--check-cmd cannot run")
	testenv.Check(t, w.program("check", []byte("#!/bin/sh\n")))
	w.awaitNotReady(a, "must pass for 10s")
	a.awaitReady()
}

func TestARefusalDoesNotUseUpTheTrial(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.pod("a", "a", forever).awaitReady()
	w.do("pause", "n", "--yes").expect(0)
	b := w.pod("b", "b", "--health-cmd", "test -e fit", "--", "./program")
	w.awaitNotReady(b, "tenure unpause", "./program")
	w.do("unpause", "n").expect(0)
	w.awaitNotReady(b, "until this member can lead")
	w.write("fit", "")
	w.awaitState("b", "waiting")
	w.expectTerms("a")
	testenv.Check(t, w.program("program", []byte("#!/bin/sh\nexec sleep 1000\n")))
	b.awaitReady()
	w.expectTerms("a", "b")
}

func TestAnEvictedPodLeavesItsTrialToTheNext(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.pod("a", "a", forever).awaitReady()
	for i, id := range []string{"b1", "b2"} {
		b := w.pod(id, "b", "--check-start", "1h", forever)
		w.awaitNotReady(b, "CMD must run for")
		b.signal(syscall.SIGTERM)
		b.wait()
		a.stderr.awaitTimes(a, "elected, token", i+2)
	}
	w.awaitNotReady(w.pod("b3", "b", forever), "has failed its trial on b2") // a liveness probe that kills it must not cause a loop
}

func TestATrialThatNeverBeganDoesNotCount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.pod("a", "a", "--grace", "1h", "--", "sh", "-c",
		"trap 'echo stops' TERM; echo works; until [ -e stop ]; do sleep 0.05; done; trap '' TERM; rm stop").awaitReady()
	for i, id := range []string{"b1", "b2"} {
		a.stdout.awaitTimes(a, "works", i+1)
		b := w.pod(id, "b", forever)
		a.stdout.awaitTimes(a, "stops", i+1)
		b.signal(syscall.SIGTERM)
		b.expect(0)
		w.write("stop", "")
	}
	a.stdout.awaitTimes(a, "works", 3)
	b := w.pod("b3", "b", forever)
	a.stdout.awaitTimes(a, "stops", 3)
	w.write("stop", "")
	b.awaitReady()
}

func TestADeletedPodGivesItsReleaseOneMoreTrial(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.pod("a", "a", forever).awaitReady()
	for i, id := range []string{"b1", "b2"} {
		w.pod(id, "b", "--check-start", "1h", "--", "false").expect(1)
		a.stderr.awaitTimes(a, "elected, token", i+2)
	}
	w.awaitNotReady(w.pod("b3", "b", forever), "has failed its trial on b2")
}

// A StatefulSet keeps the names of its pods.
func TestAReleaseStaysProvedIfItsMembersHaveTheOldIDs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	replace := func(p *proc, id string) {
		p.signal(syscall.SIGTERM)
		p.wait()
		w.pod(id, "b", forever).awaitReady()
		w.awaitCandidate(id)
	}
	old := w.pod("web-0", "a", forever).awaitReady()
	prover := w.pod("web-1", "b", forever).awaitReady()
	replace(old, "web-0")
	w.do("pause", "n", "--yes").expect(0)
	replace(prover, "web-1")
}

func TestWithoutAReleaseOnlyAMissingProgramFailsTheProbe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lead("a", args("n", "--ttl", keptTTL, forever)...)
	b := w.member("b", "n", "--ttl", keptTTL, "--listen", "127.0.0.1:0", "--health-cmd", "false", "--", "./program")
	w.awaitNotReady(b, "./program")
	if code := b.site().status("/healthz"); code != http.StatusOK {
		t.Errorf("/healthz: %d", code)
	}
	testenv.Check(t, w.program("program", []byte("#!/bin/sh\n")))
	b.awaitReady()
}

func TestTransferWaitsForTheCheck(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var status atomic.Int32
	status.Store(http.StatusServiceUnavailable)
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) }))
	defer service.Close()
	w.lead("a", args("n", "--ttl", keptTTL, forever)...)
	b := w.member("b", args("n", "--ttl", keptTTL, "--check-start", "1h", "--check-cmd", service.URL, forever)...)
	w.member("c", args("n", "--ttl", keptTTL, "--check-start", "1s", "--check-cmd", "false", forever)...)
	transfer := func(to, wait string) *proc { return w.start("transfer", "n", "--yes", "--to", to, "--wait", wait) }

	transfer("b", "1s").expect(cli.ExitFailed).expectSays("b was elected", "--wait of 1s")
	b.stderr.await(b, "HTTP status 503")
	waiting := transfer("b", "1h")
	status.Store(http.StatusFound)
	waiting.expect(0)
	transfer("a", "1h").expect(cli.ExitFailed).expectSays("a leads", "no --check-cmd")
	transfer("c", "1h").expect(cli.ExitFailed).expectSays("its term has ended", "tenure history n")
}

func TestBadReleasesAndURLsOfChecks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for want, flags := range map[string][]string{
		"pod-template-hash": {"--release", ""},
		"not expanded":      {"--release", "$(POD_TEMPLATE_HASH)"},
		"at most 128":       {"--release", strings.Repeat("x", 129)},
		"slots":             {"--release", "a", "--slots", "2"},
		"shards":            {"--release", "a", "--shards", "2"},
		"--failback":        {"--release", "a", "--failback", "1m"},
		"more than 1m0s":    {"--release", "a", "--max-hold", "1m"},
		"tcp://HOST:PORT":   {"--check-cmd", "tcp://localhost"},
		"a number as PORT":  {"--health-cmd", "http://localhost:http/"},
		"https://":          {"--check-cmd", "https://localhost/"},
	} {
		w.refuse(args("run", "n", flags, forever)...).expect(cli.ExitRunFailed).expectSays(want)
	}
}
