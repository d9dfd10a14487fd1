package testenv

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// Work is a kind of work in the first table of docs/guide/ttl.md. Its value is a part of the first cell.
type Work string

// The kinds of work.
const (
	PlainWork   Work = "library"
	UnitWork    Work = "tenure-unit@"
	StoppedWork Work = "stop command"
	JobWork     Work = "jobs"
)

// TTLRow is a row of that table.
type TTLRow struct {
	Flags            []string // with a loopback address for peers
	Outage, Takeover time.Duration
}

// TTLRows returns the rows for one kind of work. It fails if there is none.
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

// ReadRepository returns the text of a file, by its path from the root of the repository.
func ReadRepository(tb testing.TB, path string) string {
	tb.Helper()
	root, err := Repository()
	Check(tb, err)
	text, err := os.ReadFile(filepath.Join(root, path))
	Check(tb, err)
	return string(text)
}

// Recipes returns the first group of each match of pattern in a file of the repository. It fails if there is none.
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

// Words splits a command line or a list of a recipe, and removes the quotation marks around its words.
func Words(line string) []string {
	words := shellWord.FindAllString(line, -1)
	for i, word := range words {
		words[i] = strings.Trim(word, `'"`)
	}
	return words
}
