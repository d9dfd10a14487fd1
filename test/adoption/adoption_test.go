//go:build unix

package adoption

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

var commit = flag.String("commit", "", "the commit that the programs get; it needs current pins")

func TestOldProgramsKeepTheirVersionsAndLead(t *testing.T) {
	if *commit == "" {
		t.Skip(`"make round ONLY=versions" runs this test`)
	}
	const gorm = "gorm.io/gorm@v1.31.1 gorm.io/driver/postgres@v1.6.0"
	for _, c := range []struct {
		name, folder, has, gets string
		kind                    storeenv.Kind
		raised                  string
	}{
		{"operator", "operator", "sigs.k8s.io/controller-runtime@v0.22.1", "managerlead", storeenv.Kube, ""},
		{"go-redis", "redis", "github.com/redis/go-redis/v9@v9.17.2", "store/redisstore", storeenv.RedisFull, ""},
		{"GORM", "gorm", gorm + " github.com/jackc/pgx/v5@v5.7.6", "store/pgstore", storeenv.Postgres, ""},
		// GORM itself asks for a pgx that is too old: see MAINTAINING.md.
		{"GORM with pgx of 2024", "gorm", gorm, "store/pgstore", storeenv.Postgres,
			"github.com/jackc/pgx/v5 golang.org/x/crypto golang.org/x/sync golang.org/x/text"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := program{t, filepath.Join("testdata", c.folder), t.TempDir()}
			p.run("mod", "init", "example.com/program")
			p.add("main.go", strings.Fields(c.has)...)
			before := p.versions()
			p.add("tenure.go", "github.com/tenure-go/tenure/"+c.gets+"@"+*commit)
			var raised []string
			for module, now := range p.versions() {
				if old, had := before[module]; had && old != now {
					t.Logf("%s: %s => %s", module, old, now)
					raised = append(raised, module)
				}
			}
			if slices.Sort(raised); strings.Join(raised, " ") != c.raised {
				t.Errorf("go get has raised %v, want [%s]", raised, c.raised)
			}

			p.run("build", "-o", "program")
			certs, err := testenv.NewCerts(t.TempDir())
			testenv.Check(t, err)
			cmd := testenv.Command(filepath.Join(p.dir, "program"), storeenv.Own(t, c.kind).URL, testenv.Addresses(t, 1)[0], certs.Server, certs.ServerKey)
			var out testenv.Output
			cmd.Stdout, cmd.Stderr = &out, &out
			began := time.Now()
			out.Await(t, testenv.Run(t, cmd), "the program leads", 1)
			t.Logf("%d of %d modules upgraded; the first leader after %v", len(raised), len(before), time.Since(began).Round(time.Millisecond))
		})
	}
}

// A program is a module outside the repository.
type program struct {
	t           *testing.T
	source, dir string
}

// run returns the output of the go command.
func (p program) run(args ...string) string {
	p.t.Helper()
	var said strings.Builder
	cmd := exec.CommandContext(p.t.Context(), "go", args...)
	cmd.Dir, cmd.Env, cmd.Stderr = p.dir, append(os.Environ(), "GOWORK=off"), &said
	out, err := cmd.Output()
	if err != nil {
		p.t.Fatalf("%v: %v\n%s", cmd, err, &said)
	}
	return string(out)
}

// add gives the program a file, and the modules that it needs.
func (p program) add(file string, modules ...string) {
	p.t.Helper()
	text, err := os.ReadFile(filepath.Join(p.source, file))
	testenv.Check(p.t, err)
	testenv.Check(p.t, os.WriteFile(filepath.Join(p.dir, file), text, 0o600))
	p.run(append([]string{"get"}, modules...)...)
	p.run("mod", "tidy")
}

// versions returns the version of each module that the program links.
func (p program) versions() map[string]string {
	p.t.Helper()
	versions := map[string]string{}
	for line := range strings.FieldsSeq(p.run("list", "-deps", "-f", "{{with .Module}}{{.Path}}@{{.Version}}{{end}}")) {
		if module, version, _ := strings.Cut(line, "@"); version != "" {
			versions[module] = version
		}
	}
	return versions
}
