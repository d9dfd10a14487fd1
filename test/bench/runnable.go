package bench

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// hasBusyChild reports whether a descendant of a process runs, or waits for a processor or a disk.
func hasBusyChild(pid string) bool {
	return slices.ContainsFunc(strings.Fields(ofThreads(pid, "children")), func(child string) bool {
		states := ofThreads(child, "stat")
		return strings.Contains(states, ") R ") || strings.Contains(states, ") D ") || hasBusyChild(child)
	})
}

// ofThreads joins one file of each thread of a process.
func ofThreads(pid, name string) string {
	var all bytes.Buffer
	files, _ := filepath.Glob("/proc/" + pid + "/task/*/" + name) // the pattern is valid
	for _, file := range files {
		text, _ := os.ReadFile(file) // the thread may have ended
		all.Write(text)
	}
	return all.String()
}
