//go:build unix

package test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/testenv"
)

var long = strings.Repeat("x", tenure.MaxName+1)

// TestAnEmptyStoreIsRefused checks that an empty store URL is an error. A variable is probably not set.
func TestAnEmptyStoreIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, empty := range []string{"", " ", "\t\r\n", `""`, "\ufeff"} {
		for _, args := range [][]string{{"run", "n", "--", "echo", "works"}, {"campaign", "n", "--on-elected", "echo works"}, {"leader", "n"}, {"watch", "n"}, {"pause", "n", "--yes"}, {"bench"}} {
			code := cli.ExitFailed
			if args[0] == "run" {
				code = cli.ExitRunFailed
			}
			flagCode := code
			if strings.TrimSpace(empty) == "" && code == cli.ExitFailed { // the rule for all flags refuses it first
				flagCode = cli.ExitUsage
			}
			expectOneError(t, w.do(append([]string{"--store", empty}, args...)...).expect(flagCode).says(""),
				"--store is empty", "a variable is not set")
			expectOneError(t, w.command(args...).setenv("HOME="+w.dir, stores.StoreEnv+"="+empty).begin().expect(code).says(""),
				"TENURE_STORE is empty", "name the store")
		}
	}
	if files := w.files(); len(files) > 0 {
		t.Errorf("left %q", files)
	}
	w.command("leader", "n", "--store", w.store).setenv(stores.StoreEnv + "=").begin().expect(cli.ExitNobody) // not read with --store
}

// expectOneError fails unless standard error is one message that contains the given words. A hint
// about help may follow the message.
func expectOneError(t *testing.T, p *proc, words ...string) {
	t.Helper()
	lines := strings.SplitAfter(p.stderr.String(), "\n")
	if len(lines) != 2 || !strings.HasPrefix(lines[0], "tenure: ") {
		t.Errorf("want one line of an error, got %q", p.stderr.String())
	}
	if strings.Contains(lines[0], ": tenure: ") {
		t.Errorf("the error has its prefix twice: %s", lines[0])
	}
	for _, part := range words {
		if !strings.Contains(lines[0], part) {
			t.Errorf("the error does not say %q: %s", part, lines[0])
		}
	}
}

func TestBadStores(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		store func(t *testing.T, w *world) string
		says  []string
	}{
		{"unknown scheme", fixed("zk://localhost"), []string{`"zk://localhost"`, "unknown scheme", "want sqlite:PATH, etcd://HOST"}},
		{"no scheme", fixed("/var/lib/tenure.db"), []string{`"/var/lib/tenure.db"`, "unknown scheme", "want sqlite:PATH"}},
		{"memory", fixed("mem:"), []string{`"mem:"`, "exists in one process only", "use sqlite:PATH", "etcd://HOST"}},
		{"no path", fixed("sqlite:"), []string{`"sqlite:"`, "no path", "variable is not set", "want sqlite:PATH"}},
		{"a folder", func(_ *testing.T, w *world) string { return "sqlite:" + w.dir }, []string{"is a folder", "name a file inside it"}},
		{"no folder", func(_ *testing.T, w *world) string { return "sqlite:" + w.path("none/tenure.db") }, []string{"folder does not exist", "make it first"}},
		{"a file below a file", func(t *testing.T, w *world) string {
			w.write("plain", "text")
			return "sqlite:" + w.path("plain/tenure.db")
		}, []string{"plain/tenure.db", "folder cannot be used", "name another"}},
		{"no database", func(t *testing.T, w *world) string {
			return "sqlite:" + w.write("text.db", strings.Repeat("no database\n", 100))
		}, []string{"text.db", "is not a SQLite database", "choose another path"}},
		{"another program's database", func(t *testing.T, w *world) string {
			return w.patched("other.db", 68, 0x12, 0x34, 0x56, 0x78)
		}, []string{"other.db", "another program", "0x12345678", "choose another path"}},
		{"a newer version's database", func(t *testing.T, w *world) string {
			return w.patched("newer.db", 60, 0, 0, 0, 99)
		}, []string{"newer.db", "format 99", "newer version", "upgrade this program"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.expectRefusal(t, slices.Concat(readers, writers), c.store(t, w), c.says...)
		})
	}
}

func fixed(url string) func(*testing.T, *world) string {
	return func(*testing.T, *world) string { return url }
}

// Command lines that only read a store, and those that write to it.
var (
	readers = [][]string{
		{"leader", "n"}, {"watch", "n"}, {"wait", "n"}, {"status"}, {"status", "n"}, {"history", "n"},
		{"nodes", "c"}, {"nodes", "c", "--watch"}, {"state", "get", "c", "a", "k"}, {"state", "list", "c"}, {"state", "watch", "c", "k"},
	}
	writers = [][]string{
		{"run", "n", "--", "echo", "works"}, {"history", "n", "--clear", "--yes"},
		{"depose", "n", "--yes"}, {"transfer", "n", "--to", "a", "--yes"}, {"pause", "n", "--yes"}, {"unpause", "n"}, {"drain", "a", "--yes"}, {"undrain", "a"},
		{"state", "put", "c", "a", "k", "v"}, {"state", "delete", "c", "a", "k"},
	}
)

// expectRefusal runs commands with the store url. It fails unless each command reports an
// error with the given words, and changes no file.
func (w *world) expectRefusal(t *testing.T, commands [][]string, url string, words ...string) {
	t.Helper()
	before := w.contents()
	for _, args := range commands {
		code := cli.ExitFailed
		if args[0] == "run" {
			code = cli.ExitRunFailed
		}
		p := w.command(append([]string{"--store", url}, args...)...)
		p.cmd.SysProcAttr = w.attr
		p.begin().expect(code).says("")
		expectOneError(t, p, words...)
	}
	if after := w.contents(); after != before {
		t.Errorf("the folder held %s\nand holds %s", before, after)
	}
	w.expectNoProcess()
}

// contents describes all files in the world's folder.
func (w *world) contents() string {
	w.t.Helper()
	var all strings.Builder
	for _, name := range w.files() {
		data, err := os.ReadFile(w.path(name))
		if err != nil {
			data = []byte(err.Error())
		}
		fmt.Fprintf(&all, "%s (%d bytes, %x) ", name, len(data), hash(data))
	}
	return all.String()
}

func (w *world) write(name, text string) string {
	w.t.Helper()
	testenv.Check(w.t, os.WriteFile(w.path(name), []byte(text), 0o600))
	return w.path(name)
}

// patched creates a store, and overwrites a field in the header of its file (see "Database File
// Format" in SQLite's documentation).
func (w *world) patched(name string, offset int64, value ...byte) string {
	w.t.Helper()
	url := "sqlite:" + w.path(name)
	w.do("--store", url, "run", "-q", "n", "--", "true").expect(0)
	f, err := os.OpenFile(w.path(name), os.O_RDWR, 0)
	testenv.Check(w.t, err)
	defer f.Close()
	if _, err := f.WriteAt(value, offset); err != nil {
		w.t.Fatal(err)
	}
	return url
}

func TestReadOnlyStore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	url := "sqlite:" + w.path("tenure.db")
	w.do("--store", url, "run", "-q", "n", "--", "true").expect(0)
	testenv.Check(t, os.Chmod(w.path("tenure.db"), 0o444))
	if os.Geteuid() == 0 { // root may write everything
		w.asNobody(t)
	}
	w.expectRefusal(t, writers, url, "tenure.db", "cannot be written")
	for _, c := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{"leader", "n"}, cli.ExitNobody, ""}, {[]string{"status", "n"}, 0, "MEMBER"}, {[]string{"history", "n"}, 0, "TOKEN"},
		{[]string{"wait", "n", "--timeout", "10ms"}, cli.ExitTimeout, ""}, {[]string{"nodes", "c"}, cli.ExitNobody, ""}, {[]string{"state", "list", "c"}, cli.ExitNobody, ""},
	} {
		p := w.command(append([]string{"--store", url}, c.args...)...)
		p.cmd.SysProcAttr = w.attr
		if got := p.begin().expect(c.code).stdout.String(); !strings.HasPrefix(got, c.says) {
			t.Errorf("%q printed %q, want %q", c.args, got, c.says)
		}
	}
	watch := w.command("--store", url, "watch", "n")
	watch.cmd.SysProcAttr = w.attr
	watch.begin().stdout.await(watch, "vacant\n")
}

// TestReadingMakesNoStore checks that reading commands treat a missing store as an empty one, and
// do not create it.
func TestReadingMakesNoStore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("leader", "n").expect(cli.ExitNobody).says("")
	w.do("status").expect(0)
	w.do("history", "n").expect(0).says("")
	watch := w.start("watch", "n")
	watch.stdout.await(watch, "vacant\n")
	if files := w.files(); len(files) > 0 {
		t.Errorf("made %q", files)
	}
	w.lead("a", append([]string{"n"}, forever...)...)
	watch.stdout.await(watch, "elected a token")
}

// asNobody makes the processes of the world run without root's rights.
func (w *world) asNobody(t *testing.T) {
	t.Helper()
	const nobody = 65534
	w.attr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	// The parent of t.TempDir belongs to the test, and is closed to other users. The folder of the
	// test binary may be closed to them, too.
	for _, dir := range []string{filepath.Dir(w.dir), w.dir} {
		testenv.Check(t, os.Chmod(dir, 0o755))
	}
	coverage := t.TempDir()
	testenv.Check(t, os.Chmod(coverage, 0o777))
	w.env = append(w.env, "GOCOVERDIR="+coverage)
	binary, err := os.ReadFile(self(t))
	testenv.Check(t, err)
	w.binary = w.path("tenure")
	testenv.Check(t, w.program("tenure", binary))
}

func TestACommandGetsUnusualNamesUnchanged(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, name := range []string{"--", "--json", " ../%2F\n\t\u200b\U0001f411'\"$x`", long[1:]} {
		w.do("run", "--id="+name, "--endpoint="+name, "--", name, "--", "sh", "-c",
			`printf '%s|%s|' "$TENURE_ELECTION" "$TENURE_MEMBER"; "$TENURE" leader -- "$TENURE_ELECTION"`).
			expect(0).says(name + "|" + name + "|" + cli.Plain(name) + "\t" + cli.Plain(name) + "\n")
	}
}
