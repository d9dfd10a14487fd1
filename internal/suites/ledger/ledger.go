// Package ledger guards against accidental breaking changes. The files in test/api list the features that users may rely on, one per line.
// A test fails if a listed feature disappears or a new one is not listed. "make api" rewrites the files, so every removal is
// deliberate and shows in the diff.
//
// Only tests import this package, and it does not import package testing.
package ledger

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// TB is the part of testing.TB that Check needs.
type TB interface {
	Helper()
	Errorf(format string, args ...any)
}

// Check compares the features listed in file with now, the program's current features. If update is true, it rewrites the file instead.
func Check(tb TB, file string, now []string, update bool) {
	tb.Helper()
	now = slices.Compact(slices.Sorted(slices.Values(now)))
	if update {
		if err := os.WriteFile(file, []byte(strings.Join(now, "\n")+"\n"), 0o644); err != nil {
			tb.Errorf("%v", err)
		}
		return
	}
	text, err := os.ReadFile(file)
	if err != nil {
		tb.Errorf("%v; \"make api\" writes it", err)
		return
	}
	listed := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
	added := without(now, listed)
	if gone := without(listed, now); len(gone) > 0 {
		for _, line := range gone {
			tb.Errorf("%s:%d: %s\n%s", name(file), slices.Index(listed, line)+1, line, became(line, added))
		}
		tb.Errorf("%s lists what users' programs and scripts rely on. Bring back each feature above. If the break is deliberate, add an "+
			"upgrade step to CHANGELOG.md and run \"make api\"; see test/api/README.md", name(file))
	} else if len(added) > 0 {
		tb.Errorf("%s does not list these new features; add them with \"make api\":\n\t%s", name(file), strings.Join(added, "\n\t"))
	}
}

// name shortens a path to its last directory and the file name, such as "api/tenure.txt".
func name(file string) string {
	return filepath.ToSlash(filepath.Join(filepath.Base(filepath.Dir(file)), filepath.Base(file)))
}

// without returns the lines that are not in others.
func without(lines, others []string) []string {
	known := make(map[string]bool, len(others))
	for _, line := range others {
		known[line] = true
	}
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return known[line] })
}

// became describes what happened to a missing feature: it was either changed into one of the added lines, or removed.
func became(line string, added []string) string {
	for _, other := range added {
		if subject(other) == subject(line) {
			return "\tis now: " + other
		}
	}
	return "\tis gone"
}

// said matches the point in a line where the feature's name ends and its signature, value or type begins.
var said = regexp.MustCompile(`\b\(| = | \{ | \S+$`)

func subject(line string) string {
	if at := said.FindStringIndex(line); at != nil {
		return line[:at[0]]
	}
	return line
}

// Words joins the non-empty parts of a feature's description with spaces.
func Words(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " ")
}
