package repo_test

import (
	"os"
	"path/filepath"
	"testing"
)

// The pages of docs/guide. Their commands run in cmd/tenure.

func TestTheGuideIsRight(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob("docs/guide/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatal("no pages", err)
	}
	repo := inRepository(t)
	for _, page := range append(pages, "README.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		wrong := wrongLinks(filepath.Dir(page), string(text))
		if page != "README.md" { // whose program is compiled as a whole
			wrong = append(wrong, wrongCode(string(text), repo)...)
		}
		for _, w := range wrong {
			t.Errorf("%s: %s", page, w)
		}
	}
}
