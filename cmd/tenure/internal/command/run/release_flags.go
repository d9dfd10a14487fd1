package run

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/run/canary"
)

// checkedTrial is how long --check-cmd must keep passing before a release counts as good. One success is not enough, because some programs
// crash shortly after their first response.
const checkedTrial = 10 * time.Second

// trialTime returns how long a release must work to pass its trial.
func (f *runFlags) trialTime() time.Duration {
	if f.checkCmd == "" {
		return f.checkStart
	}
	return checkedTrial
}

// checkRelease reports an invalid --release, and flags that contradict it.
func (f *runFlags) checkRelease(cmd *cobra.Command) error {
	switch {
	case !cmd.Flags().Changed("release"):
		return nil
	case strings.Contains(f.release, "$("):
		return fmt.Errorf("--release %q has a variable that was not expanded, so all releases would have that name: define it in the container's env", f.release)
	case f.group.given():
		return errors.New("--release does not work with slots or shards: a release must pass its trial as the only leader")
	case f.failback != 0:
		return errors.New("--failback would interrupt the trial of a release: leave out --failback or --release")
	case f.maxHold != 0 && f.maxHold <= f.trialTime():
		return fmt.Errorf("--max-hold %v would end each trial of a --release: want more than %v", f.maxHold, f.trialTime())
	}
	return cli.CheckText("--release", f.release, 1, canary.MaxName)
}
