package repo_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// A block of code, and the file that the comment before it names.
var quote = regexp.MustCompile("(?ms)^(?:<!-- from (\\S+) -->\n)?```(?:python|js|ts|yaml)\n(.*?)^```$")

func TestTheGuideForAnyLanguageQuotesTheExamples(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"any-language", "frameworks", "testing"} {
		t.Run(name, func(t *testing.T) { checkQuotes(t, "docs/guide/"+name+".md") })
	}
}

func TestThePageForOperatorsQuotesTheTestedManifest(t *testing.T) {
	t.Parallel()
	checkQuotes(t, "docs/coming-from/controller-runtime.md")
}

func TestTheGoProgramOfTheREADMEIsShort(t *testing.T) {
	t.Parallel()
	_, rest, _ := strings.Cut(fileText(t, "README.md"), "```go\n")
	program, _, _ := strings.Cut(rest, "```")
	lines := len(regexp.MustCompile(`(?m)^.*\S`).FindAllString(program, -1))
	if !strings.HasPrefix(program, "package main\n") || lines > 25 {
		t.Errorf("want a program of at most 25 lines that are not empty, got %d:\n%s", lines, program)
	}
}

func TestTheCompleteServiceIsShort(t *testing.T) {
	t.Parallel()
	_, rest, _ := strings.Cut(fileText(t, "docs/guide/programs.md"), "```go\n")
	program, _, _ := strings.Cut(rest, "```")
	if lines := strings.Count(program, "\n"); !strings.HasPrefix(program, "package main\n") || lines > 70 {
		t.Errorf("want a program of at most 70 lines, got %d:\n%s", lines, program)
	}
}

// A pool of processes imports the main file again, so a call at its top level would join as another member.
func TestPythonExamplesStartNothingWhenTheyAreImported(t *testing.T) {
	t.Parallel()
	block := regexp.MustCompile("(?ms)^```python\n(.*?)^```$")
	topLevel := regexp.MustCompile(`(?m)^(try:|with |for |\w[\w.]*\(|\w+ = .*start\w*\().*`)
	for _, path := range []string{"clients/python/README.md", "docs/guide/any-language.md", "docs/guide/frameworks.md"} {
		page, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range block.FindAllStringSubmatch(string(page), -1) {
			if line := topLevel.FindString(m[1]); line != "" {
				t.Errorf(`%s: put %q under if __name__ == "__main__":`, path, line)
			}
		}
	}
}

func checkQuotes(t *testing.T, path string) {
	t.Helper()
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	quotes := quote.FindAllStringSubmatch(string(page), -1)
	if len(quotes) == 0 {
		t.Fatal("the page has no code")
	}
	for _, m := range quotes {
		if source, err := os.ReadFile(m[1]); err != nil || !strings.Contains(trimmed(string(source)), trimmed(m[2])) {
			t.Errorf("<!-- from %s --> must name a file with this code (%v):\n%s", m[1], err, m[2])
		}
	}
}
