// Package measured writes measured tables into the manual. Each table stands between two markers, and names its machine.
package measured

import (
	"fmt"
	"os"
	"strings"
)

const (
	tableBegins = "<!-- table "
	tableEnds   = "<!-- end -->\n"
)

// Count returns the number of tables on a page.
func Count(page string) int { return strings.Count(page, tableBegins) }

// Replace returns the page with another text between the markers of a table.
func Replace(page, name, text string) (string, error) {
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

// Rewrite replaces a table in a file.
func Rewrite(path, name, text string) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	page, err := Replace(string(old), name, text)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(page), 0o644)
}
