package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	tableBegins = "<!-- table "
	tableEnds   = "<!-- end -->\n"
)

// These tables stand in the guide.
const guideTable, costsTable = "stores", "costs"

// pageOf returns the file that has a table, given the path of benchmarks.md.
func pageOf(manual, name string) string {
	if name == guideTable || name == costsTable {
		return filepath.Join(filepath.Dir(manual), "guide", "stores.md")
	}
	return manual
}

// replace returns the page with another text between the markers of a table.
func replace(page, name, text string) (string, error) {
	begin := tableBegins + name + " -->\n"
	if n := strings.Count(page, begin); n != 1 {
		return "", fmt.Errorf("the page has the line %q %d times, and needs it once", begin, n)
	}
	before, rest, _ := strings.Cut(page, begin)
	old, after, found := strings.Cut(rest, tableEnds)
	if !found || strings.Contains(old, tableBegins) {
		return "", fmt.Errorf("the table %s has no end: add the line %q", name, tableEnds)
	}
	return before + begin + text + tableEnds + after, nil
}

// rewrite replaces a table in a file.
func rewrite(path, name, text string) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	page, err := replace(string(old), name, text)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(page), 0o644)
}
