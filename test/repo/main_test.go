package repo_test

import (
	"fmt"
	"os"
	"testing"
)

// The tests read files of the whole repository, by their paths from its top.
func TestMain(m *testing.M) {
	if err := os.Chdir("../.."); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// "go test" records the files that tests read, to know when a cached result is old. The record
// begins after TestMain has changed the folder, so it would name files that do not exist, and a
// wrong page would pass from the cache. This test puts the folder on record. It is not parallel,
// so it runs before the tests of the pages. With -run, add -count=1.
func TestTheWorkingFolderIsTheTop(t *testing.T) {
	if err := os.Chdir("."); err != nil { //nolint:usetesting // the folder stays the same
		t.Fatal(err)
	}
	if _, err := os.Stat("go.work"); err != nil {
		t.Fatal(err)
	}
}
