package api_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/suites/ledger"
	"github.com/tenure-go/tenure/internal/testenv"
)

// No call of the Python client disappears, or changes its parameters, by accident.
func TestPythonFeaturesStay(t *testing.T) {
	t.Parallel()
	python := testenv.Program(t, "python3", "python3")
	for _, dir := range []string{"testdata", "../../clients/python/src/tenure"} {
		_, err := os.ReadDir(dir) // see exporting
		testenv.Check(t, err)
	}
	cmd := testenv.Command(python, "-S", "-B", "testdata/features.py")
	cmd.Env, cmd.Stderr = append(os.Environ(), "PYTHONPATH=../../clients/python/src"), t.Output()
	out, err := cmd.Output()
	testenv.Check(t, err)
	ledger.Check(t, "../api/python.txt", strings.Split(strings.TrimSpace(string(out)), "\n"), *updateFlag)
}

var (
	comments    = regexp.MustCompile(`(?s:/\*.*?\*/)|//.*`)
	declaration = regexp.MustCompile(`^export (?:interface|class) (\w+)`)
	// An option that also takes undefined is the same feature.
	orUndefined = regexp.MustCompile(`^(\w+\?: )(?:\((.*)\)|(.*)) \| undefined$`)
)

// No declaration of the Node client disappears by accident. The client's script "check" compares the declarations with the code.
func TestNodeFeaturesStay(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../clients/node/lib/api.d.ts")
	testenv.Check(t, err)
	var now []string
	owner := ""
	for line := range strings.Lines(comments.ReplaceAllString(string(text), "")) {
		feature := strings.TrimPrefix(strings.Trim(line, " ;{\n"), "export ")
		feature = orUndefined.ReplaceAllString(feature, "$1$2$3")
		switch {
		case feature == "}":
			owner = ""
		case feature != "":
			now = append(now, owner+feature)
		}
		if found := declaration.FindStringSubmatch(line); found != nil {
			owner = found[1] + ", "
		}
	}
	ledger.Check(t, "../api/node.txt", now, *updateFlag)
}
