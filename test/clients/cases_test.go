//go:build unix

package clients

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

var (
	probeLine  = flag.String("probe", "", "run TestProbe with this command line; spaces separate its words")
	tenurePath = flag.String("tenure", os.Getenv("TENURE_BIN"), "absolute path of the command, for the tests with real agents")
)

func TestMain(m *testing.M) {
	if flaw := os.Getenv("CARELESS"); flaw != "" {
		if err := careless(flaw, os.Args[2]); err != nil {
			fmt.Println("error", err)
		}
		return
	}
	os.Exit(testenv.Main(m, 6))
}

func TestClients(t *testing.T) {
	t.Parallel()
	// go test caches a result until a file changes that the test itself has looked at.
	for _, pattern := range []string{"*/probe.*", "node/lib/*.js", "python/src/tenure/*.py"} {
		files, _ := filepath.Glob("../../clients/" + pattern) // the patterns are valid
		for _, file := range files {
			_, err := os.Stat(file)
			testenv.Check(t, err)
		}
	}
	for name, probe := range clientProbes(t, todaysClients) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checkAll(t, probe)
		})
	}
}

func TestProbe(t *testing.T) {
	if *probeLine == "" {
		t.Skip("-probe runs this test for a client of your own; see clients/README.md")
	}
	checkAll(t, strings.Fields(*probeLine))
}

func TestCasesCatchCarelessClients(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	cases := loadCases(t)
	for _, c := range []struct{ flaw, name, want string }{
		{"ignores its deadline", "counts from before it asked", "unexpected start 7"},
		{"ignores its deadline", "a passed deadline is final", "unexpected held 7 - true"},
		{"ignores its deadline", "held reads the clock", "unexpected held 7 - true"},
		{"works before it asks", "asks before it works", "unexpected start 7"},
		{"is done while it works", "is done only after the work has stopped", `unexpected {"op":"done"`},
		{"closes while it works", "stays connected after an error", "unexpected"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			wrong := cases[slices.IndexFunc(cases, func(p protocolCase) bool { return p.Name == c.name })]
			// On a busy machine an early done can come after the quiet step, so wait for it.
			wrong.Steps = slices.Clone(wrong.Steps)
			for i, st := range wrong.Steps {
				if st.Quiet > 0 && c.flaw == "is done while it works" {
					wrong.Steps[i].Quiet = int(testenv.Patience.Milliseconds())
				}
			}
			if err := check(t, carelessProbe(t, c.flaw), wrong); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("a client that %s: got %v, want %q", c.flaw, err, c.want)
			}
		})
	}
}

func checkAll(t *testing.T, probe []string) {
	for _, c := range loadCases(t) {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			if err := check(t, probe, c); err != nil {
				t.Error(err)
			}
		})
	}
}

const todaysClients = "../../clients"

// clientProbes returns the command lines of the probes in a folder like todaysClients.
func clientProbes(t *testing.T, dir string) map[string][]string {
	python, node := testenv.Program(t, "python3", "python3"), testenv.Program(t, "node", "nodejs")
	// A version manager's script in front of Python would double the time of each start.
	direct, err := testenv.Command(python, "-c", "import sys; print(sys.executable)").Output()
	testenv.Check(t, err)
	python = strings.TrimSpace(string(direct))
	return map[string][]string{
		"python":  {python, "-S", dir + "/python/probe.py"},
		"asyncio": {python, "-S", dir + "/python/probe.py", "--asyncio"},
		"node":    {node, dir + "/node/probe.js"},
	}
}

func needCommand(t *testing.T) {
	if *tenurePath == "" {
		t.Fatal("this test runs real agents: give the absolute path of the command in -tenure or TENURE_BIN")
	}
}

// loadCases reads the table, and replaces each "use" with the steps of its part.
func loadCases(t *testing.T) []protocolCase {
	data, err := os.ReadFile("../../clients/cases.json")
	testenv.Check(t, err)
	var table struct {
		Parts map[string][]step
		Cases []protocolCase
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	testenv.Check(t, decoder.Decode(&table))
	var expand func([]step) []step
	expand = func(steps []step) (all []step) {
		for _, st := range steps {
			if st.Use == "" {
				all = append(all, st)
			} else if part, ok := table.Parts[st.Use]; ok {
				all = append(all, expand(part)...)
			} else {
				t.Fatalf("clients/cases.json has no part %q", st.Use)
			}
		}
		return all
	}
	for i, c := range table.Cases {
		table.Cases[i].Steps = expand(c.Steps)
	}
	return table.Cases
}
