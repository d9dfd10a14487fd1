package repo_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

var testOrFuzzName = regexp.MustCompile("`((?:Test|Fuzz)[A-Z]\\w+)`")

// test/README.md names only tests that exist.
func TestThePageOfTestsIsRight(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("test/README.md")
	if err != nil {
		t.Fatal(err)
	}
	source := inRepository(t).tests
	named := testOrFuzzName.FindAllStringSubmatch(string(page), -1)
	if len(named) == 0 {
		t.Error("the page names no test")
	}
	for _, m := range named {
		if !strings.Contains(source, "\nfunc "+m[1]+"(") {
			t.Errorf("there is no %s", m[1])
		}
	}
}
