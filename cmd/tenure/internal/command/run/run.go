// Package run implements "tenure run", which runs a user's command (CMD) on only one of several hosts at a time. Each process joins an
// election, runs CMD while it leads, and stops CMD when its term ends. With --slots, CMD runs on up to N members. With --shards, it runs
// once for each shard that the member holds.
package run

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/address"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/stopcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/internal/kube/podlabel"
	"github.com/tenure-go/tenure/shard"
)

const runHelp = `Runs CMD on one member at a time. Start the same line several times, with one --store: one member
leads and runs CMD, and the others wait. When CMD ends, the next member takes over, and tenure run
ends with CMD's exit code. A member that loses the leadership kills CMD and waits to lead again.
CMD gets a fencing token in TENURE_TOKEN. The modes are one leader (the default), slots and shards.

In a hand-over, CMD and its subprocesses get TERM, and are killed after the --grace.
With --stop-signal TERM, only CMD gets it, so it can wait for its subprocesses.
If CMD starts a daemon, as nginx does, the term lasts while the daemon runs, and ends it too.
Add --check-cmd, so that its crash counts as a failure. If it is meant to stay, add --stop-cmd none.

Each member runs CMD in turn. For a job that must run only once, use "tenure once".`

// stopGrace is the default for --grace: how long CMD has to exit after TERM or INT.
const stopGrace = 10 * time.Second

// Bounds for duration flags. Leading for less than minHold is not worth an election, and a grace period above maxGrace is probably a
// mistake.
const (
	minHold  = time.Second
	maxGrace = 24 * time.Hour
)

type runFlags struct {
	member.Flags
	group       groupFlags
	units       []string
	addresses   address.List // nil without floating addresses
	restart     restartPolicy
	grace       time.Duration
	waitTimeout time.Duration
	maxHold     time.Duration
	maxStopped  time.Duration
	preStop     string
	stopSignal  stopSignal
	daemons     bool
	stop        stopcmd.Options
	healthCmd   string
	healthGrace time.Duration
	checkCmd    string
	checkStart  time.Duration
	failback    time.Duration
	release     string
	lockFile    string
	podLabel    string
	pod         podlabel.Pod // nil without --pod-label
}

func (f *runFlags) add(cmd *cobra.Command) {
	f.Add(cmd, member.ElectionFlags())
	f.group.add(cmd)
	flags := cmd.Flags()
	flags.StringArrayVar(&f.units, "unit", nil, "run this systemd `unit` instead of CMD; several start in order")
	flags.Var(&f.restart, "restart", "campaign again after CMD has ended: no, on-failure, always")
	flags.DurationVar(&f.grace, "grace", stopGrace, "time for --pre-stop and CMD to end before CMD is killed")
	flags.DurationVar(&f.waitTimeout, "wait-timeout", 0, "give up, with exit code 124, if not elected within this time")
	flags.DurationVar(&f.maxHold, "max-hold", 0, "stop CMD and hand over after leading for this time")
	flags.DurationVar(&f.maxStopped, "max-stopped", 0, "stop CMD and hand over after it was suspended for this time")
	flags.StringVar(&f.preStop, "pre-stop", "", "shell command to run before CMD is stopped")
	flags.BoolVar(&f.daemons, "daemons", false, "treat CMD's background jobs and helpers, such as ssh-agent, as daemons too")
	flags.Var(&f.stopSignal, "stop-signal", "signal that stops this member, and CMD instead of TERM: an image's STOPSIGNAL")
	f.stop.Add(flags)
	flags.StringVar(&f.healthCmd, "health-cmd", "", "shell command or URL that succeeds while this member is fit to lead")
	flags.DurationVar(&f.healthGrace, "health-grace", 0, "how long a check may fail before a hand-over (default --ttl)")
	flags.StringVar(&f.checkCmd, "check-cmd", "", "shell command or URL that succeeds while the service works; only the leader runs it")
	cli.AllowLogin(flags, "health-cmd", "check-cmd") // shellcmd.ParseProbe rejects credentials that could leak
	flags.DurationVar(&f.checkStart, "check-start", time.Minute, "time allowed for --check-cmd to first succeed")
	flags.DurationVar(&f.failback, "failback", 0, "take over from a leader with a lower --priority after waiting for this time")
	flags.StringVar(&f.release, "release", "", "`name` of CMD's release; /readyz fails until that release has led")
	flags.StringVar(&f.podLabel, "pod-label", "", "give the leader's pod this label, `KEY=VALUE`, for a Service")
	flags.StringVar(&f.lockFile, "lock-file", "", "`file` in a volume, that lets a restarted container end its old lease early")
	cli.GroupFlags(flags, "Flags for one leader",
		"unit", "restart", "priority", "failback", "release", "pod-label", "check-cmd", "check-start",
		"wait-timeout", "max-hold", "max-stopped", "pre-stop")
	cli.GroupFlags(flags, "Flags for slots (also those for one leader, except --unit, --priority, --failback, --release and --pod-label)", "slots")
	cli.GroupFlags(flags, "Flags for shards", "shards", "shard-names", "weight", "max-shards", "max-moves", "settle")
	cli.GroupFlags(flags, "Flags for all modes",
		"id", "ttl", "heartbeat", "peer-listen", "peer-advertise", "peer-timeout",
		"endpoint", "grace", "stop-signal", "stop-cmd", "stop-timeout", "daemons",
		"health-cmd", "health-grace", "lock-file", "listen", "listen-anywhere", "quiet")
}

// check validates the flags, so that errors are reported before anything is created in the store.
func (f *runFlags) check(cmd *cobra.Command, election string) error {
	switch {
	case f.grace < 0 || f.grace > maxGrace:
		return fmt.Errorf("invalid --grace %v: want 0s to %v", f.grace, maxGrace)
	case f.waitTimeout < 0:
		return fmt.Errorf("invalid --wait-timeout %v: want 0s or more, or leave it out to wait forever", f.waitTimeout)
	case f.maxHold != 0 && f.maxHold < minHold:
		return fmt.Errorf("invalid --max-hold %v: want at least %v, or leave it out to lead without a limit", f.maxHold, minHold)
	case f.maxStopped != 0 && f.maxStopped < minHold:
		return fmt.Errorf("invalid --max-stopped %v: want at least %v, or leave it out", f.maxStopped, minHold)
	case f.healthGrace < 0:
		return fmt.Errorf("invalid --health-grace %v: want 0s or more", f.healthGrace)
	case f.healthCmd == "" && f.checkCmd == "" && cmd.Flags().Changed("health-grace"):
		return errors.New("--health-grace needs --health-cmd or --check-cmd")
	case f.checkStart < minHold:
		return fmt.Errorf("invalid --check-start %v: want at least %v", f.checkStart, minHold)
	case !cmd.Flags().Changed("check-cmd") && !cmd.Flags().Changed("release") && cmd.Flags().Changed("check-start"):
		return errors.New("--check-start needs --check-cmd or --release")
	case cmd.Flags().Changed("failback") && f.failback < minHold:
		return fmt.Errorf("invalid --failback %v: want at least %v, or leave it out to disable failback", f.failback, minHold)
	case f.failback != 0 && f.maxHold != 0:
		return errors.New("--failback would undo each hand-over of --max-hold: leave one of them out")
	}
	for name, line := range map[string]string{"health-cmd": f.healthCmd, "check-cmd": f.checkCmd} {
		if _, err := shellcmd.ParseProbe(line); err != nil {
			return fmt.Errorf("--%s %w", name, err)
		}
	}
	if err := cmp.Or(f.group.check(cmd, f.restart), f.checkDaemons(), f.checkRelease(cmd), f.checkPod(cmd, election)); err != nil {
		return err
	}
	if f.group.given() {
		if err := cli.CheckText("group name", election, 1, shard.MaxName); err != nil {
			return err
		}
	}
	return cmp.Or(cli.CheckName("election name", election), f.Check(cmd), f.stop.CheckAlone(cmd.Flags(), f.Lease()))
}

// checkDaemons rejects --daemons if the guard cannot find daemons, or if something else is responsible for stopping them.
func (f *runFlags) checkDaemons() error {
	switch {
	case !f.daemons:
		return nil
	case runtime.GOOS != "linux":
		return errors.New("--daemons works only on Linux: keep CMD in the foreground")
	case len(f.units) > 0:
		return errors.New("--daemons does not work with --unit: systemd already stops a unit's daemons, so leave --daemons out")
	case f.stop.Given():
		return errors.New("--daemons does not work with --stop-cmd, which would stop the daemon as soon as CMD has started it: " +
			"leave --stop-cmd out, and use --pre-stop for an orderly stop")
	}
	return nil
}

// markIgnored marks flags that are valid but have no effect in this combination, so that the user gets a warning.
func (f *runFlags) markIgnored(cmd *cobra.Command) {
	flags := cmd.Flags()
	if len(f.units) > 0 && f.maxStopped != 0 {
		cli.MarkIgnored(flags, "with --unit, because tenure cannot detect that a unit is suspended; use --check-cmd", "max-stopped")
	}
	if f.grace == 0 {
		cli.MarkIgnored(flags, "with --grace 0, which leaves that command no time to run; give a longer --grace", "pre-stop")
	}
	f.stop.MarkIgnored(flags)
	cli.MarkIgnoredZero(flags, "wait-timeout", "this member waits without a limit; give 1s to give up soon")
	cli.MarkIgnoredZero(flags, "health-grace", "a check may fail for the --ttl; give 1ms to hand over sooner")
}

// split returns the election name and CMD from the arguments. With --unit, argv is nil; runUnits supplies CMD later.
func (f *runFlags) split(cmd *cobra.Command, args []string) (election string, argv []string, err error) {
	if len(f.units) == 0 {
		return cli.SplitCommand(cmd, args)
	}
	if election, err = f.useUnits(cmd, args); err != nil {
		return "", nil, cli.Usage(cmd, "%w", err)
	}
	return election, nil, nil
}

// New returns the command "tenure run".
func New(c *cli.Flags) *cobra.Command {
	return newCommand(runFlags{Flags: member.Flags{Flags: c}})
}

func newCommand(f runFlags) *cobra.Command {
	f.restart = restartNo
	cmd := &cobra.Command{
		Use:   "run NAME [flags] -- CMD [ARG...]",
		Short: "Run a command on one member at a time",
		Long:  runHelp,
		Example: `  tenure run web -- ./server
  tenure run web --store etcd://etcd-1,etcd-2,etcd-3 --restart always -- ./server
  tenure run web --store etcd://etcd-1,etcd-2,etcd-3 --unit nginx
  tenure run app --stop-cmd 'docker compose down -t 0' -- docker compose up
  tenure run orders --shards 16 -- ./worker`,
		RunE: func(cmd *cobra.Command, args []string) error {
			election, argv, err := f.split(cmd, args)
			if err != nil {
				return err
			}
			if err := cmp.Or(f.check(cmd, election), f.checkStoppable(argv)); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			if err := f.RequireStore(); err != nil {
				return cli.RunResult(cli.ExitRunFailed, err)
			}
			f.markIgnored(cmd)
			if err := f.useAddresses(cmd.Context(), election); err != nil {
				return cli.RunResult(cli.ExitRunFailed, err)
			}
			return cli.RunResult(run(cmd.Context(), f, election, argv))
		},
	}
	f.add(cmd)
	return cmd
}

// restartPolicy says when to campaign again after CMD has ended.
type restartPolicy string

const (
	restartNo        restartPolicy = "no"
	restartOnFailure restartPolicy = "on-failure"
	restartAlways    restartPolicy = "always"
)

func (p *restartPolicy) String() string { return string(*p) }

func (p *restartPolicy) Type() string { return "policy" }

func (p *restartPolicy) Choices() []string {
	return []string{string(restartNo), string(restartOnFailure), string(restartAlways)}
}

func (p *restartPolicy) Set(s string) error {
	switch v := restartPolicy(s); v {
	case restartNo, restartOnFailure, restartAlways:
		*p = v
		return nil
	}
	return fmt.Errorf("want %s, %s or %s", restartNo, restartOnFailure, restartAlways)
}
