//go:build unix

package test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

// planted is the secret of these tests. Nothing that a command prints, serves, stores or passes as an argument may contain it.
const planted = "OpenSesame77"

// usualUse is a valid command line after the name of a command.
type usualUse struct {
	args  []string
	until string // for a command that goes on: what it prints when it is at work
	child string // the argument of a child that it must have started by then
}

// usualUses has each command that needs arguments, or does not end by itself. ADDRESS and OTHER stand for a free port and a second store.
var usualUses = map[string]usualUse{
	"run": {
		args:  args("n", "--listen", "ADDRESS", "--stop-cmd", "true", "--health-cmd", "true", "--ttl", keptTTL, "--", "sh", "-c", "echo at work; exec sleep 1000"),
		until: "at work", child: "__guard",
	},
	"once":           {args: args("n", "--schedule", "@yearly", "--keep-output", "--", "false"), child: "__guard"},
	"cron":           {args: args("crontab", "--name", "shop", "--listen", "ADDRESS"), until: "at work", child: "__guard"},
	"campaign":       {args: args("n", "--listen", "ADDRESS", "--on-elected", "echo at work"), until: "at work"},
	"agent":          {args: args("--socket", "agent.sock"), until: "uses the store"},
	"install":        {args: args(".")},
	"leader":         {args: args("n")},
	"status":         {args: args("n")},
	"watch":          {args: args("n"), until: "\n"},
	"wait":           {args: args("n", "--timeout", "200ms")},
	"nodes":          {args: args("c")},
	"ui":             {args: args("--listen", "ADDRESS", "--no-browser"), until: "http://"},
	"transfer":       {args: args("n", "--to", "a", "--yes")},
	"resign":         {args: args("n", "--id", "a")},
	"depose":         {args: args("n", "--yes")},
	"drain":          {args: args("a", "--yes")},
	"undrain":        {args: args("a")},
	"pause":          {args: args("n", "--yes")},
	"unpause":        {args: args("n")},
	"history":        {args: args("n")},
	"state delete":   {args: args("c", "a", "k")},
	"state get":      {args: args("c", "a", "k")},
	"state list":     {args: args("c")},
	"state put":      {args: args("c", "a", "k", "v")},
	"state watch":    {args: args("c"), until: "\n"},
	"serve":          {args: args("--name", "a", "--data", "data", "--client", "CLIENT", "--peer", "PEER", "--listen", "ADDRESS"), until: "serv"},
	"servers backup": {args: args("file")},
	"servers remove": {args: args("a", "--yes")},
	"schema":         {args: args("postgres")},
	"verify":         {args: args("--ttl", "2s")},
	"bench":          {args: args("--ttl", "2s", "--hand-overs", "1", "--fail-overs", "1"), child: "__lead"},
	"move":           {args: args("--to", "OTHER", "--yes")},
	"__lead":         {args: args("--election", "n")},
}

// everyCommand calls f with each command of the program, including the hidden ones, and with the words that name it.
func everyCommand(f func(c *cobra.Command, name []string)) {
	for left := []*cobra.Command{command.NewRoot()}; len(left) > 0; left = append(left[1:], left[0].Commands()...) {
		f(left[0], strings.Fields(left[0].CommandPath())[1:])
	}
}

func TestNoCommandShowsTheSecretOfItsStore(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	server := redistest.New(t)
	_, err := server.Do(t.Context(), "ACL SETUSER app on >"+planted+" ~* &* +@all")
	testenv.Check(t, err)
	nobody := testenv.Addresses(t, 1)[0]
	everyCommand(func(_ *cobra.Command, name []string) {
		works := "redis://app:" + planted + "@" + server.Addr() + "/?accept=data-loss&name=x" + strings.Join(name, "-")
		for _, c := range []struct {
			name, url string
			flags     []string
		}{
			{"text", works + "-text", nil},
			{"JSON", works + "-json", args("--json")},
			{"away", "postgres://app:" + planted + "@" + nobody + "/app?sslmode=disable&api_key=" + planted, args("--json")},
			{"foreign", "Server=" + nobody + ";Uid=app;Pwd=" + planted + " " + planted, nil},
		} {
			t.Run(strings.Join(append(name, c.name), " "), func(t *testing.T) {
				testenv.Representative(t, strings.HasPrefix(c.url, works) || slices.Contains([]string{"run", "status", "move", "agent"}, strings.Join(name, " ")))
				t.Parallel()
				w := newWorldOver(t, t.TempDir(), c.url)
				for where, text := range w.allThatLeaves(t, name, c.flags, strings.HasPrefix(c.url, works)) {
					if strings.Contains(text, planted) {
						t.Errorf("the secret is in %s:\n%.2000s", where, text)
					}
				}
			})
		}
	})
}

// allThatLeaves uses a command, and returns each text that other people may see, by its place.
func (w *world) allThatLeaves(t *testing.T, name, flags []string, storeWorks bool) map[string]string {
	w.t.Helper()
	use, ports := usualUses[strings.Join(name, " ")], testenv.Addresses(w.t, 3)
	line := args(name, flags, use.args)
	for i, word := range line {
		line[i] = strings.NewReplacer("ADDRESS", ports[0], "CLIENT", ports[1], "PEER", ports[2], "OTHER", "sqlite:other.db").Replace(word)
	}
	w.crontab("@every 1s echo at work")
	w.write("arguments", "")
	p := w.command(line...).setenv(argumentsEnv+"="+w.path("arguments"), noRulesEnv+"=1").begin()
	seen := map[string]string{}
	if p.goesOn(use.until, storeWorks) {
		for _, pid := range marked(w.mark) {
			text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // the process may have ended
			seen[fmt.Sprint("the arguments of process ", pid)] = string(text)
		}
		if slices.Contains(use.args, "ADDRESS") && (storeWorks || name[0] != "ui") { // ui answers only with a store
			readPages(w.t, ports[0], seen)
		}
		p.signal(syscall.SIGTERM)
	}
	code := p.endWithin(t, trialTime)
	seen["standard output"], seen["standard error"] = p.stdout.String(), p.stderr.String()
	seen["the arguments of children"] = string(readFile(t, w.path("arguments")))
	if !storeWorks {
		return seen
	}
	if strings.Contains(p.stderr.String(), `--help"`) || !strings.Contains(seen["the arguments of children"], use.child) {
		w.t.Errorf("%q has not done its work, so correct usualUses; exit code %d:\n%s", line, code, p.stderr.String())
	}
	w.look(func(st store.Store) error {
		all, err := st.List(w.t.Context(), store.Prefix(""))
		for _, e := range all.Entries {
			seen["the key "+e.Key] = e.Key + string(e.Value)
		}
		return err
	})
	return seen
}

// goesOn waits until a process has ended, is at work, or waits for its store. It reports whether the process still runs.
func (p *proc) goesOn(until string, storeWorks bool) (runs bool) {
	if until == "" && storeWorks {
		return false
	}
	testenv.Eventually(p.t, "a sign of the process", func() bool {
		select {
		case <-p.process.Ended():
			return true
		default:
		}
		out, log := p.stdout.String(), p.stderr.String()
		runs = until != "" && strings.Contains(out, until) || len(until) > 1 && strings.Contains(log, until) || strings.Contains(log, "xxxxx") && !storeWorks
		return runs
	})
	return runs
}

// readPages adds the pages at an address to seen. The process may end meanwhile.
func readPages(t testing.TB, address string, seen map[string]string) {
	for _, route := range args(probeRoutes, "/", "/overview.json", "/v1/member", "/v1/jobs", "/v1/elections", "/v1/elections/n", "/v1/elections/n/history") {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+route, nil)
		testenv.Check(t, err)
		req.Header.Set("Accept", "text/html")
		if resp, err := client.Do(req); err == nil {
			body, _ := io.ReadAll(resp.Body) // a part is worth a look, too
			seen["the page "+route] = fmt.Sprint(resp.Header, string(body), resp.Body.Close())
		}
	}
}

func TestNoCommandShowsASecretInTheWrongPlace(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	logins := []string{
		"postgres://app:" + planted + "@db/app", "redis://:a,\"/" + planted + "@db", "TENURE_STORE=nats://" + planted + "@db",
		"jdbc:mysql://db/app?user=app&password=" + planted, "app:" + planted + "@tcp(db:3306)/app",
		"host=db password=" + planted, "Server=db;User Id=app;Pwd=" + planted + ";",
	}
	turn := 0
	try := func(line ...string) {
		turn++
		for i := range line {
			line[i] = strings.Replace(line[i], "LOGIN", logins[turn%len(logins)], 1)
		}
		p := w.refuse(line...)
		if said := p.stdout.String() + p.stderr.String(); strings.Contains(said, planted) || p.code != cli.ExitUsage && p.code != cli.ExitRunFailed {
			t.Errorf("%q: exit code %d: %s", line, p.code, said)
		}
	}
	takesURL := []string{"move --from", "move --to", "run --endpoint", "campaign --endpoint"}
	everyCommand(func(c *cobra.Command, name []string) {
		if !c.Runnable() { // a topic of the help
			return
		}
		usual := usualUses[strings.Join(name, " ")].args
		try(args(name, "LOGIN", usual[min(1, len(usual)):])...)
		try(args(name, "-store=LOGIN", usual)...)
		c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
			if !slices.Contains(takesURL, c.Name()+" --"+f.Name) {
				last := slices.Index(args(usual, "--"), "--") // the last value of a flag counts
				try(args(name, usual[:last], "--"+f.Name+"=LOGIN", usual[last:])...)
			}
		})
	})
	for range logins { // the other command lines take them in turns
		try("status", "LOGIN")
		try("run", "n", "--", "LOGIN")
		try("run", "n", "--ttl", "LOGIN", "--", "true")
	}
	if files := w.files(); len(files) > 0 {
		t.Errorf("a command has begun its work: %q", files)
	}
}

func TestACommandGetsItsOwnSecrets(t *testing.T) {
	t.Parallel()
	const login = "postgres://app:" + planted + "@db/app"
	newWorld(t).do("run", "n", "--endpoint", login, "--stop-cmd", ": "+login, "--", "echo", login).expect(0).says(login + "\n")
}
