package main

import (
	"maps"
	"slices"
	"strings"
)

// failures holds back the output of each test and package until its result is known.
type failures map[name][]string

// add returns the text to print for an event.
func (f failures) add(e event) string {
	switch {
	case e.Package == "": // the compiler, or the go command
		return e.Output
	case e.isProgress():
	case strings.HasPrefix(e.Output, "--- FAIL"): // go test prints it above the test's messages
		f[e.name] = slices.Insert(f[e.name], 0, e.Output)
	case e.Output != "":
		f[e.name] = append(f[e.name], e.Output)
	case e.isResult():
		return f.result(e)
	}
	return ""
}

func (f failures) result(e event) string {
	lines := f[e.name]
	delete(f, e.name)
	if e.Test != "" {
		if e.Action == "fail" {
			return strings.Join(lines, "")
		}
		// go test counts all output after the verdict as part of this test, even the crash of another one.
		if i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "--- ") }); i >= 0 {
			pkg := name{Package: e.Package}
			f[pkg] = append(f[pkg], lines[i+1:]...)
		}
		return ""
	}
	// After a crash or a timeout, the reason is in the output of a test that has no result.
	unfinished := f.take(func(n name) bool { return n.Package == e.Package })
	if e.Action == "fail" || len(lines) == 0 {
		return unfinished + strings.Join(lines, "")
	}
	return lines[len(lines)-1] // "ok", with the time
}

// rest returns the output of tests that still ran when the input ended.
func (f failures) rest() string { return f.take(func(name) bool { return true }) }

func (f failures) take(chosen func(name) bool) string {
	var text strings.Builder
	for _, n := range slices.SortedFunc(maps.Keys(f), byName) {
		if chosen(n) {
			text.WriteString("--- UNFINISHED: " + n.String() + "\n" + strings.Join(f[n], ""))
			delete(f, n)
		}
	}
	return text.String()
}

func byName(a, b name) int { return strings.Compare(a.String(), b.String()) }
