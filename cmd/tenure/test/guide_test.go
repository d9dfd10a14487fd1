//go:build unix

package test

import (
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// The README and the pages of docs/guide contain programs and commands to copy. These tests run
// them unchanged. A comment before a block says why that block is not run.

var guideBlock = regexp.MustCompile("(?ms)^(<!-- not run: [^\n]+ -->\n)?```sh\n(.*?)^```$")

// guide returns the commands of a page, or those of one section if page ends in "#Heading". It fails if there are none.
func guide(t *testing.T, page string) string {
	t.Helper()
	name, heading, _ := strings.Cut(page, "#")
	text := string(readFile(t, "../../../docs/guide/"+name+".md"))
	if heading != "" {
		_, text, _ = strings.Cut(text, "\n## "+heading+"\n")
		text, _, _ = strings.Cut(text, "\n## ")
	}
	var commands strings.Builder
	for _, m := range guideBlock.FindAllStringSubmatch(text, -1) {
		if m[1] == "" {
			commands.WriteString(m[2])
		}
	}
	if commands.Len() == 0 {
		t.Fatalf("%s has no commands", page)
	}
	return commands.String()
}

// bash runs a script that can call this command as tenure. It ends the jobs that the script leaves
// running.
func (w *world) bash(script string) *proc {
	w.t.Helper()
	tenure := w.path("bin/tenure")
	err := os.MkdirAll(filepath.Dir(tenure), 0o700)
	if err == nil {
		err = os.Symlink(self(w.t), tenure)
	}
	if errors.Is(err, fs.ErrExist) { // a second terminal
		err = nil
	}
	if err == nil {
		err = w.program("server", []byte("#!/bin/sh\necho $$\nexec sleep 1000\n"))
	}
	if err != nil {
		w.t.Fatal(err)
	}
	p := w.command("-c", "set -eu\n"+script+"\nfor job in $(jobs -p); do kill $job; done; wait")
	if p.cmd.Path, err = exec.LookPath("bash"); err != nil {
		w.t.Fatal(err)
	}
	return p.setenv("PATH="+filepath.Dir(tenure)+":"+os.Getenv("PATH"), "XDG_STATE_HOME="+w.path("state")).begin()
}

func TestTheGuidesCommandsWork(t *testing.T) {
	t.Parallel()
	for page, prints := range map[string]string{
		"routing":                            `"leads":true`,
		"cron":                               "tick | for ",
		"maintenance":                        "",
		"../stores/serve#Try it on one host": "",
		"shards":                             "of 6",
	} {
		t.Run(page, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			if page == "maintenance" {
				for _, id := range []string{"host-a", "host-b"} {
					w.member(id, "n", "--", "sleep", "1000")
				}
			}
			// Other tests listen on these ports, too.
			free, err := testenv.FreePorts(2)
			if err != nil {
				t.Fatal(err)
			}
			web, etcd := fmt.Sprint("127.0.0.1:", free[0]), fmt.Sprint("127.0.0.1:", free[1])
			script := strings.NewReplacer("127.0.0.1:9100", web, "--data ./data", "--data ./data --client "+etcd,
				"127.0.0.1:2379", etcd, "worker", "n").Replace(guide(t, page))
			p := w.bash(script)
			p.wait()
			if p.expect(0); !strings.Contains(p.stdout.String(), prints) {
				t.Errorf("it prints %q, want %q", p.stdout.String(), prints)
			}
		})
	}
}

// TestReadmeProgramCompiles checks the program in the README, which newcomers copy first.
func TestReadmeProgramCompiles(t *testing.T) {
	t.Parallel()
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(readme), "```go\n")
	program, _, found := strings.Cut(rest, "```")
	if !found {
		t.Fatal("README.md has no Go program")
	}
	file := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(file, []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", os.DevNull, file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestReadmeCrontabRuns(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, m := range guideBlock.FindAllStringSubmatch(string(readFile(t, "../../../README.md")), -1) {
		if prepare, args, found := strings.Cut(m[2], "tenure cron "); found {
			p := w.bash(prepare + "unset TENURE_STORE; exec tenure cron " + args)
			p.stdout.await(p, "| the run for 2")
			p.signal(syscall.SIGINT)
			p.expect(0)
			return
		}
	}
	t.Fatal("README.md has no block with tenure cron")
}

// TestTheGuidesFenceRefusesAnOldToken checks the SQL of the page about fencing: the transaction of
// an old leader must change no row of the fence.
func TestTheGuidesFenceRefusesAnOldToken(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/guide/fencing.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?ms)^```sql\n(.*?)^```$").FindAllStringSubmatch(string(page), -1)
	if len(blocks) < 2 { // test/languages runs those for shards
		t.Fatalf("the page has %d blocks of SQL, want 2 or more", len(blocks))
	}
	db, err := sql.Open("sqlite", filepath.Join(t.TempDir(), "app.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(t.Context(), blocks[0][1]); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ token, rows int64 }{{4, 1}, {4, 1}, {7, 1}, {4, 0}, {7, 1}} {
		res, err := db.ExecContext(t.Context(), blocks[1][1], sql.Named("token", c.token))
		if err != nil {
			t.Fatal(err)
		}
		if rows, err := res.RowsAffected(); err != nil || rows != c.rows {
			t.Errorf("token %d changes %d rows, want %d; %v", c.token, rows, c.rows, err)
		}
	}
}
