package repo_test

import (
	"os"
	"path/filepath"
	"strings"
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
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range codeBlock.FindAllStringSubmatch(string(text), -1) {
			if strings.HasPrefix(m[3], "package main\n") {
				repo.tests += trimmed(m[3]) // test/languages builds each program from its page
			}
		}
		for _, wrong := range wrongCode(string(text), repo) {
			t.Errorf("%s: %s", page, wrong)
		}
	}
}
