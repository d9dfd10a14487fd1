//go:build unix

package test

import (
	"errors"
	"net/http"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/serve"
	"github.com/tenure-go/tenure/internal/testenv"
)

// awaitServers repeats "tenure servers" until it has this exit code, and prints a match of the pattern.
func (s *serving) awaitServers(code int, pattern string) {
	s.w.t.Helper()
	testenv.Eventually(s.w.t, "the servers "+pattern, func() bool {
		p := s.w.do("servers")
		return p.cmd.ProcessState.ExitCode() == code && regexp.MustCompile(pattern).MatchString(p.stdout.String())
	})
}

func TestServersSuitsAMonitor(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	s := newServing(t, "a", "b", "c")
	site := testenv.Addresses(t, 1)[0]
	s.args["a"] = append(s.args["a"], "--listen", site)
	s.start("a", "b", "c")
	s.awaitServers(0, `(?s)leader +ok +\d+ KiB of 2.0 GiB.*3 of 3 servers work. The cluster survives the loss of 1.\n$`)

	s.kill("c")
	s.awaitServers(cli.ExitTrouble, `\nc +follower +down .*\n\n2 of 3 servers work. The next loss.*\nserver c does not answer: .*refused; .*--replaces c\n$`)
	for _, line := range []string{`tenure_server_reaches_peer{peer="c",server="a"} 0`, `tenure_server_quota_bytes{server="a"} 2.147483648e+09`} {
		awaitServerPage(t, "http://"+site+"/metrics", http.StatusOK, line)
	}
	lines := strings.Split(s.w.do("servers", "--json").stdout.String(), "\n")
	if a, c := decode[serve.ServerJSON](t, lines[0]), decode[serve.ServerJSON](t, lines[2]); a.Size == 0 || len(a.Unreachable) == 0 || c.Health != "down" {
		t.Errorf("%+v; %+v", a, c)
	}
	expectOneError(t, s.w.do("servers", "remove", "b", "--yes").expect(cli.ExitFailed), "no majority", "remove c")

	s.kill("b")
	s.awaitServers(cli.ExitNobody, `\na +follower +no-majority `)
	p := s.w.do("servers", "backup", "file", "--json").expect(0)
	if got := decode[serve.ChangeJSON](t, p.stdout.String()); !got.Unconfirmed || got.Server != "a" || !strings.Contains(p.stderr.String(), "may lack") {
		t.Errorf("%+v; %s", got, p.stderr.String())
	}
	s.kill("a")
	expectOneError(t, s.w.do("servers", "backup", "file").expect(cli.ExitFailed), "--data")
}

func TestServersRefusesAnotherStore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.inUse()
	expectOneError(t, w.do("servers").expect(cli.ExitFailed), `no servers of "tenure serve"`)
}

func TestThePrintedURLWorks(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	s := newServing(t, "a")
	folder := s.w.path("it's a&b")
	testenv.Check(t, os.Mkdir(folder, 0o700))
	certs, err := testenv.NewCerts(folder)
	testenv.Check(t, err)
	p := s.begin("a", "--client-cert", certs.Server, "--client-key", certs.ServerKey, "--client-ca", certs.CA)
	p.stdout.await(p, "\n")
	_, flags, _ := strings.Cut(p.stdout.String(), "a serves; use ")
	if got := s.w.tool("sh", "-c", `"$TENURE" servers `+flags).begin().expect(0).stdout.String(); !regexp.MustCompile(`\na +leader +ok .* \d{4}-`).MatchString(got) {
		t.Errorf("with %s: %s", flags, got)
	}
	s.kill("a")

	// The certificate does not name this address.
	s.clients["a"] = strings.Replace(s.clients["a"], "127.0.0.1", "127.0.0.2", 1)
	p = s.begin("a", "--listen-client", strings.Replace(s.clients["a"], "127.0.0.2", "127.0.0.1", 1))
	p.stderr.await(p, "runs, but does not serve")
	p.signal(syscall.SIGTERM)
	p.expect(0).says("")
}

func TestTheDataOfAReleasedServerAreBackedUpAndRestored(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	all := releases(t)
	all[len(all)-1].upgradesServer(t)
}

// upgradesServer starts today's server on the data folder of the release, and restores backups of both.
func (r release) upgradesServer(t *testing.T) {
	s := newServing(t, "a")
	w := s.w
	w.binary = releasedCommand(t, r.commit)
	s.start("a")
	token := func() string {
		return w.do("run", "n", "--ttl", lastingTTL.String(), "--", "sh", "-c", `printf %020d "$TENURE_TOKEN"`).expect(0).stdout.String()
	}
	first := token()
	w.do("pause", "other", "--yes", "--reason", "kept").expect(0)
	w.binary = ""
	s.awaitServers(0, `\na +leader +ok `)
	w.do("servers", "backup", "of-old").expect(0)
	s.kill("a")
	s.start("a")
	last := token()
	w.do("servers", "backup", "of-new").expect(0)

	for _, file := range []string{"of-new", "of-old"} {
		s.kill("a")
		restore := []string{"serve", "--data", w.path("data-a"), "--restore", file}
		expectOneError(t, w.do(restore...).expect(cli.ExitFailed), "overwrites none")
		testenv.Check(t, errors.Join(os.RemoveAll(w.path("away")), os.Rename(w.path("data-a/member"), w.path("away"))))
		w.do(restore...).expect(0)
		s.start("a")
		next := token()
		if status := w.do("status", "other").stdout.String(); next <= last || last <= first || !strings.Contains(status, "kept") {
			t.Errorf("%s: tokens %s, %s, %s; status: %s", file, first, last, next, status)
		}
		last = next
	}
}
