//go:build unix

package cron

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
	"github.com/tenure-go/tenure/internal/testenv"
)

// Other cron daemons wait until they are killed, so a shorter default would cut off jobs that they let finish.
func TestOnlyAGivenGraceCutsAJobOffAtAStop(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "crontab")
	testenv.Check(t, os.WriteFile(file, []byte("@daily true\n# tenure: own --grace 10s\n@daily false\n"), 0o600))
	for flag, want := range map[string]time.Duration{"--retries=0": jobopt.MaxGrace, "--grace=1m": time.Minute} {
		d, set := &daemon{flags: &flags{}}, pflag.NewFlagSet("cron", pflag.ContinueOnError)
		d.defaults.Add(set)
		testenv.Check(t, set.Parse([]string{flag}))
		testenv.Check(t, d.defaults.Check(set))
		table, err := d.read(file)
		testenv.Check(t, err)
		if tasks := d.tasks(table); tasks[0].Grace != want || tasks[1].Grace != 10*time.Second {
			t.Errorf("with %s, the jobs have %v and %v; want %v and 10s", flag, tasks[0].Grace, tasks[1].Grace, want)
		}
	}
}
