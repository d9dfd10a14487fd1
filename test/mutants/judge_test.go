package mutants

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/overlay"
)

// This file runs tests against a mutant.

var by = flag.String("by", ".", "only the tests that match this pattern judge")

// noJudge matches tests that show a change and not a harm: transcripts, and controls that plant bugs of their own.
var noJudge = regexp.MustCompile(`^Benchmark|Transcripts|Controls|^TestHistories$`)

// judge is one short test.
type judge struct {
	folder, binary, name string
	took                 time.Duration // without a mutant
	reaches              []string      // the numbers of the mutants that would change a result in it
}

// survey builds the tests of a package, and runs each without a mutant.
func survey(t *testing.T, tests string, sources map[string]string) []judge {
	folder, word, _ := strings.Cut(tests, " ")
	binary := overlay.Build(t, path.Join(repository, folder), sources)
	names, err := exec.CommandContext(t.Context(), binary, "-test.list", *by).Output()
	testenv.Check(t, err)
	reached := filepath.Join(t.TempDir(), "reached")
	var judges []judge
	for name := range strings.FieldsSeq(string(names)) {
		if noJudge.MatchString(name) || !strings.Contains(name, word) {
			continue
		}
		j := judge{folder: folder, binary: binary, name: name}
		testenv.Check(t, os.WriteFile(reached, nil, 0o600))
		began := time.Now()
		if out, err := j.run(t.Context(), 5*time.Minute, "MUTANT_REACHED="+reached); err != nil {
			t.Errorf("%s in %s fails without a mutant: %v\n%s", name, folder, err, out)
			continue
		}
		j.took = time.Since(began)
		numbers, err := os.ReadFile(reached)
		testenv.Check(t, err)
		j.reaches = strings.Fields(string(numbers))
		judges = append(judges, j)
	}
	return judges
}

// run runs the test as "make test" does, without the sizes and seeds of a round.
func (j judge) run(ctx context.Context, limit time.Duration, variable string) (string, error) {
	cmd := exec.CommandContext(ctx, j.binary, "-test.short", "-test.failfast", "-test.timeout", limit.String(), "-test.run", "^"+j.name+"$")
	cmd.Dir = path.Join(repository, j.folder)
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return strings.HasPrefix(v, "TENURE_") })
	cmd.Env = append(cmd.Env, variable)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

var complaint = regexp.MustCompile(`\w+\.go:\d+: .{0,160}|(panic|fatal error): .{0,160}`)

// catches returns the test's complaint about a mutant, or "". Goroutines run in any order, so one failure can be luck.
// So can one timeout, on a busy machine.
func (j judge) catches(ctx context.Context, m mutant) string {
	var found string
	for range 3 {
		out, err := j.run(ctx, 10*time.Second+10*j.took, fmt.Sprint("MUTANT=", m.number))
		if err == nil {
			return ""
		}
		found = cmp.Or(complaint.FindString(out), err.Error())
		if strings.Contains(out, "panic: test timed out") {
			found = "it hangs"
		}
	}
	return found
}

// try runs the tests that reach a mutant, the quickest first.
func try(ctx context.Context, m mutant, judges []judge) (caught bool, detail string) {
	judges = slices.DeleteFunc(slices.Clone(judges), func(j judge) bool { return !slices.Contains(j.reaches, strconv.Itoa(m.number)) })
	slices.SortFunc(judges, func(a, b judge) int { return cmp.Compare(a.took, b.took) })
	var passed []string
	for _, j := range judges {
		if found := j.catches(ctx, m); found != "" {
			return true, j.name + ": " + found
		}
		passed = append(passed, j.name)
	}
	if len(passed) == 0 {
		return false, "the guard decides nothing in any test"
	}
	return false, fmt.Sprintf("%d tests reach it and pass, such as %s", len(passed), strings.Join(passed[:min(len(passed), 3)], ", "))
}
