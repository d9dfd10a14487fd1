package testenv

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// This file extracts settings and commands from the manual, so that tests can verify what the manual recommends.

// Work selects rows from the first table in docs/guide/ttl.md. Its value is a substring of the first column, which names a kind of work.
type Work string

// The kinds of work.
const (
	PlainWork   Work = "`tenure run`"
	UnitWork    Work = "tenure-unit@"
	StoppedWork Work = "stop command"
	JobWork     Work = "`tenure cron`"
	LibraryWork Work = " a library"
)

// TTLRow is a row of the first table in docs/guide/ttl.md.
type TTLRow struct {
	Flags            []string // the placeholder IP is replaced with 127.0.0.1
	Outage, Takeover time.Duration
}

// TTLRows returns the rows for one kind of work. The test fails if there are none.
func TTLRows(tb testing.TB, work Work) []TTLRow {
	tb.Helper()
	_, table, _ := strings.Cut(ReadRepository(tb, "docs/guide/ttl.md"), "---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	var rows []TTLRow
	var kind string
	for line := range strings.Lines(table) {
		cells := strings.Split(line, "|")
		if len(cells) != 6 {
			tb.Fatalf("ttl.md: want four cells in %q", line)
		}
		if strings.TrimSpace(cells[1]) != "" {
			kind = cells[1]
		}
		if !strings.Contains(kind, string(work)) {
			continue
		}
		row := TTLRow{Outage: cellTime(tb, cells[3]), Takeover: cellTime(tb, cells[4])}
		if flags := strings.Trim(cells[2], " `"); !strings.HasPrefix(flags, "none") {
			row.Flags = strings.Fields(strings.ReplaceAll(flags, " IP", " 127.0.0.1"))
		}
		rows = append(rows, row)
	}
	if len(rows) == 0 {
		tb.Fatalf("ttl.md has no row for %q", work)
	}
	return rows
}

func cellTime(tb testing.TB, cell string) time.Duration {
	tb.Helper()
	d, err := time.ParseDuration(strings.ReplaceAll(cell, " ", ""))
	Check(tb, err)
	return d
}

// ReadRepository returns the contents of a file, given its path relative to the repository root.
func ReadRepository(tb testing.TB, path string) string {
	tb.Helper()
	root, err := Repository()
	Check(tb, err)
	text, err := os.ReadFile(filepath.Join(root, path))
	Check(tb, err)
	return string(text)
}

// Recipes extracts snippets, such as documented commands, from a file in the repository. It returns the first capture group of each match
// of pattern. The test fails if nothing matches.
func Recipes(tb testing.TB, path, pattern string) []string {
	tb.Helper()
	var found []string
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(ReadRepository(tb, path), -1) {
		found = append(found, m[1])
	}
	if len(found) == 0 {
		tb.Fatalf("%s has nothing that matches %s", path, pattern)
	}
	return found
}

var shellWord = regexp.MustCompile(`'[^']*'|"[^"]*"|[^\s,]+`)

// Words splits a command line or a comma-separated list into words, and strips the quotes around each word.
func Words(line string) []string {
	words := shellWord.FindAllString(line, -1)
	for i, word := range words {
		words[i] = strings.Trim(word, `'"`)
	}
	return words
}
