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
