//go:build unix

package crontab

import "testing"

func TestCommandsAreFoundInRelativeEntriesOfThePath(t *testing.T) {
	t.Chdir("/bin")
	t.Setenv("PATH", ".")
	for _, path := range []string{"", "/none:"} {
		if !hasCommand("sh", path) {
			t.Errorf("PATH=%s in a crontab: sh is not found", path)
		}
	}
}
