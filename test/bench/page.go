package bench

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/internal/testenv/measured"
)

// originMarker names the place of the page that has the date and the machine of the last whole run.
const originMarker = "origin"

// otherRun begins the line below a table that does not come from that run.
const otherRun = "\n*From another run: "

// fromOtherRun returns that line.
func fromOtherRun(origin string) string { return otherRun + origin + ".*\n" }

// locate returns the path of the page that has each table's markers, by the table's name.
func locate(pages []string, tables []part) (map[string]string, error) {
	pageOf := map[string]string{}
	for _, path := range pages {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		for _, p := range tables {
			if _, _, _, err := measured.Cut(string(text), p.name); err != nil {
				continue
			}
			if other, ok := pageOf[p.name]; ok {
				return nil, fmt.Errorf("the table %s is in both %s and %s", p.name, other, path)
			}
			pageOf[p.name] = path
		}
	}
	for _, p := range tables {
		if pageOf[p.name] == "" {
			return nil, fmt.Errorf("none of the pages %q has a pair of markers for the table %s", pages, p.name)
		}
	}
	return pageOf, nil
}

// beginPages rewrites each page with beginRun.
func beginPages(pages []string, origin string, pageOf map[string]string) error {
	for _, path := range pages {
		old, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		tables := slices.DeleteFunc(slices.Clone(parts), func(p part) bool { return pageOf[p.name] != path })
		text, err := beginRun(string(old), origin, tables)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// beginRun returns the page with the origin of a new run. Each table gets a line with its old origin, which goes when the table
// is replaced. So the page stays true if a measurement fails, or the run ends early.
func beginRun(page, origin string, tables []part) (string, error) {
	before, old, after, err := measured.Cut(page, originMarker)
	if err != nil {
		return "", err
	}
	page = before + "*" + origin + ".*\n" + after
	for _, p := range tables {
		before, text, after, err := measured.Cut(page, p.name)
		if err != nil {
			return "", err
		}
		if !strings.Contains(text, otherRun) {
			page = before + text + fromOtherRun(strings.Trim(old, "*.\n")) + after
		}
	}
	return page, nil
}
