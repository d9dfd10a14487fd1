package repo_test

import (
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
)

// Seven or more hex digits with a letter and a digit among them, outside a longer name.
var hexWord = regexp.MustCompile(`(?:^|[^\w./-])([0-9a-f]{7}|[0-9a-f]{12}|[0-9a-f]{40})\b`)

func TestOnlyThePageOfUpgradesNamesCommits(t *testing.T) {
	t.Parallel()
	texts := markdown(t)
	delete(texts, "docs/upgrading.md")
	maps.Copy(texts, productCode(t))
	for file, text := range texts {
		for _, m := range hexWord.FindAllStringSubmatch(text, -1) {
			if strings.ContainsAny(m[1], "abcdef") && strings.ContainsAny(m[1], "0123456789") {
				t.Errorf("%s names the commit %s: name the format or the behaviour, and leave commits to docs/upgrading.md", file, m[1])
			}
		}
	}
}

var (
	forUsers  = regexp.MustCompile(`^(README|CHANGELOG|docs/(README|cli|upgrading|coming-from|guide/|stores/)|examples/|clients/)`)
	notProse  = regexp.MustCompile("(?ms)^```.*?^```$|`[^`\n]*`|\\]\\([^)]*\\)|^    [^\n]*")
	ownJargon = regexp.MustCompile(`\b(?:(?i:seats?|in line|aside|vacancy|planners?|old form|floor|arena)|the (?:book|five)\b[.,]|Round|Patience|Settle)\b`)
)

func TestPagesForUsersKeepToTheGlossary(t *testing.T) {
	t.Parallel()
	for page, text := range markdown(t) {
		if !forUsers.MatchString(page) {
			continue
		}
		for _, word := range ownJargon.FindAllString(notProse.ReplaceAllString(text, " "), -1) {
			t.Errorf("%s says %q: use the field's usual word, or one of the first two tables of docs/glossary.md", page, word)
		}
	}
}

// A contributor reads this page before the first change, so it must stay short. Words are counted as by "wc -w".
func TestContributingIsShort(t *testing.T) {
	t.Parallel()
	const limit = 2000
	if n := len(strings.Fields(fileText(t, "CONTRIBUTING.md"))); n > limit {
		t.Errorf("CONTRIBUTING.md has %d words, want at most %d: move details to MAINTAINING.md or test/README.md", n, limit)
	}
}

var pageInCode = regexp.MustCompile(`\bdocs/[a-z/-]+\.md(#[\w-]+)?`)

func TestPagesThatHelpAndErrorsNameExist(t *testing.T) {
	t.Parallel()
	texts := productCode(t)
	texts["docs/cli.md"] = markdown(t)["docs/cli.md"]
	for file, text := range texts {
		for _, page := range pageInCode.FindAllString(text, -1) {
			for _, wrong := range wrongLinks(".", "]("+page+")") {
				t.Errorf("%s: %s", file, wrong)
			}
		}
	}
}

// productCode returns the text of every Go file that is no test, by its path.
func productCode(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	_, files := repository(t)
	for _, file := range files {
		if !strings.HasSuffix(file, "_test.go") {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			texts[file] = string(text)
		}
	}
	return texts
}
