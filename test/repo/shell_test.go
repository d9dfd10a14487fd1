package repo_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	shellBlock = regexp.MustCompile("(?ms)^ *```(?:sh|bash|zsh|shell)\n(.*?)^ *```$")
	// Here-documents, quoted text, escaped characters and $?.
	shellLiteral = regexp.MustCompile(`(?ms)<<'?(?:EOF|END)\b.*?^ *(?:EOF|END)$|'[^']*'|"(?:[^"\\]|\\.)*"|\\.|\$\?`)
	shellPattern = regexp.MustCompile(`[?*]|\[.+\]`)
	filePattern  = regexp.MustCompile(`^[^?=:]*\*\.\w+$`)
)

// misreadByZsh returns the words that work in bash, but not in interactive zsh, the default shell of macOS.
// It passes a comment as arguments, and refuses a pattern that matches no file.
func misreadByZsh(script string) (words []string) {
	for word := range strings.FieldsSeq(shellLiteral.ReplaceAllString(script, "_")) {
		if word[0] == '#' || shellPattern.MatchString(word) && !filePattern.MatchString(word) {
			words = append(words, word)
		}
	}
	return words
}

func TestShellBlocksCanBePastedIntoZsh(t *testing.T) {
	t.Parallel()
	for page, text := range markdown(t) {
		for _, m := range shellBlock.FindAllStringSubmatch(text, -1) {
			if words := misreadByZsh(m[1]); len(words) > 0 {
				t.Errorf("%s: zsh misreads %q; move comments into the text, and quote patterns:\n%s", page, words, m[1])
			}
		}
	}
}

func TestTheCheckForZshFindsCommentsAndPatterns(t *testing.T) {
	t.Parallel()
	const good = "cat <<'EOF'\n# it's * here\nEOF\n[ $? = 0 ] && ls '#' \"a?\" \\* dist/*.whl\n"
	bad := []string{"redis://host/?name=a", "psycopg[binary]", "tenure@*", "#"}
	if got := misreadByZsh(good + strings.Join(bad, " ")); !slices.Equal(got, bad) {
		t.Errorf("got %q, want %q", got, bad)
	}
}
