package cron

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestAdvisedTimesFitAllJobsOfAFolder(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, timeout := range map[string]string{"a": "40s", "b": "100s", "c": "50s"} {
		text := fmt.Appendf(nil, "# tenure: %s --stop-cmd true --stop-timeout %s\n@daily true\n", name, timeout)
		testenv.Check(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	check := func(flags string) (string, error) {
		var out bytes.Buffer
		cmd := New(&cli.Flags{})
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		cmd.SetArgs(append(strings.Fields(flags), "--check", dir))
		err := cmd.Execute()
		return out.String(), err
	}
	const advice = "--ttl 1m49s --heartbeat 3s"
	for flags, errors := range map[string]int{"": 3, "--heartbeat 20s": 1, "--ttl 1m48s --heartbeat 3s": 1} {
		if out, err := check(flags); err == nil || strings.Count(out, "start tenure with "+advice) != errors {
			t.Errorf("%q: %v\n%s", flags, err, out)
		}
	}
	if out, err := check(advice); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
