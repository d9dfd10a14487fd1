// Package ledger keeps the files in test/api, which list what users may rely on, one
// feature a line. A listed feature that is gone is an error. A new one is added by
// "make api", which drops none.
//
// It does not import package testing, and only tests import it.
package ledger

import (
	"errors"
	"io/fs"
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

// Check compares a file with the features that the program has now. With update it adds
// those that are new to the file, unless one that is listed is gone.
func Check(tb TB, file string, now []string, update bool) {
	tb.Helper()
	text, err := os.ReadFile(file)
	if err != nil && (!update || !errors.Is(err, fs.ErrNotExist)) {
		tb.Errorf("%v; \"make api\" writes it", err)
		return
	}
	now = slices.Compact(slices.Sorted(slices.Values(now)))
	listed := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
	added := without(now, listed)
	if gone := without(listed, now); len(gone) > 0 {
		for _, line := range gone {
			tb.Errorf("%s:%d: %s\n%s", name(file), slices.Index(listed, line)+1, line, became(line, added))
		}
		tb.Errorf("%s lists what programs and scripts of users rely on. Bring back each feature above as it was, and deprecate it "+
			"if another takes its place. \"make api\" drops no line; test/api/README.md says more", name(file))
		return
	}
	switch {
	case len(added) == 0:
	case !update:
		tb.Errorf("%s does not list these new features; add them with \"make api\":\n\t%s", name(file), strings.Join(added, "\n\t"))
	default:
		all := slices.Sorted(slices.Values(append(listed, added...)))
		if err := os.WriteFile(file, []byte(strings.Join(all, "\n")+"\n"), 0o644); err != nil {
			tb.Errorf("%v", err)
		}
	}
}

// name is a file with the folder that it is in.
func name(file string) string {
	return filepath.ToSlash(filepath.Join(filepath.Base(filepath.Dir(file)), filepath.Base(file)))
}

// without returns the lines that are not among others.
func without(lines, others []string) []string {
	known := make(map[string]bool, len(others))
	for _, line := range others {
		known[line] = true
	}
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return known[line] })
}

// became says what has become of a feature that is gone.
func became(line string, added []string) string {
	for _, other := range added {
		if subject(other) == subject(line) {
			return "\tis now: " + other
		}
	}
	return "\tis gone"
}

// said is where a line stops to name its feature and begins to describe it.
var said = regexp.MustCompile(`\b\(| = | \{ | \S+$`)

func subject(line string) string {
	if at := said.FindStringIndex(line); at != nil {
		return line[:at[0]]
	}
	return line
}

// Words joins what describes a feature, without the parts that are empty.
func Words(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " ")
}
