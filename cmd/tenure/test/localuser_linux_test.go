package test

import (
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
)

// otherUser returns a world with the given store, and a function that runs one of its commands to the end as the user nobody.
func otherUser(t *testing.T, url string) (*world, func(*proc) *proc) {
	t.Helper()
	if os.Geteuid() != 0 {
		testenv.Missing(t, "root", "run the tests as root, who may change the user")
	}
	w := newWorldOver(t, t.TempDir(), url)
	w.asNobody(t)
	return w, func(p *proc) *proc {
		p.cmd.SysProcAttr = w.attr
		p.begin().wait()
		return p
	}
}

func TestADefaultServerRefusesOtherUsers(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	for name, flags := range map[string][]string{"default": nil, "insecure": {"--insecure"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServing(t, "a")
			other, run := otherUser(t, s.url())
			s.args["a"] = flags
			s.start("a")
			s.w.do("run", "n", "--", "true").expect(0)
			for _, line := range []string{"pause n --yes", "status n"} {
				p := run(other.command(strings.Fields(line)...))
				if flags == nil {
					p.expect(cli.ExitFailed).expectSays("user 65534 may not connect to a process of user 0", "--insecure")
				} else {
					p.expect(0)
				}
			}
			if paused := strings.Contains(s.w.do("status", "n").stdout.String(), "paused"); paused != (flags != nil) {
				t.Errorf("the election is paused: %v", paused)
			}
		})
	}
}

func TestADefaultUIRefusesOtherUsers(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	curl := testenv.Program(t, "curl", "curl")
	for name, flags := range map[string][]string{"default": nil, "listen": {"--listen", "127.0.0.1:0"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			other, run := otherUser(t, w.store)
			other.binary = curl
			w.do("run", "n", "--", "true").expect(0)
			ui := w.start(args("ui", "--no-browser", flags)...)
			ui.stdout.await(ui, "/\n")
			url := regexp.MustCompile(`http://[^/]+`).FindString(ui.stdout.String())
			p := run(other.command("-q", "--silent", "--fail", "--noproxy", "*", url+"/overview.json"))
			if served := p.wait() == 0 || p.stdout.String() != ""; served != (flags != nil) {
				t.Errorf("curl has ended with %d, and printed %q", p.wait(), p.stdout.String())
			}
			if flags == nil {
				ui.stderr.await(ui, "user 65534 may not connect to a process of user 0; to serve all users of this host, give --listen")
			}
			site{t, url}.awaitStatus("/overview.json", http.StatusOK)
		})
	}
}
