package cron

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/stopcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/crontab"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
)

const help = `Runs the jobs of a crontab. Start it with the same FILE, --name and --store on every host or in
every container: each job runs once for each scheduled time, on one of them.

FILE may be a folder. A comment directly above a job gives it a name, and options instead of the flags:

    # tenure: backup --max-runtime 1h --retries 2 --on-failure ./alert.sh
    0 3 * * *  ./backup.sh`

type flags struct {
	member.Flags
	defaults   crontab.Options
	name       string
	rawOutput  bool
	userColumn bool
	guessUsers bool // --user-column was not set, so detect the column
	check      bool
}

// New returns the command "tenure cron".
func New(c *cli.Flags) *cobra.Command {
	f := &flags{Flags: member.Flags{Flags: c}}
	cmd := &cobra.Command{
		Use:   "cron FILE --name NAME [flags]",
		Short: "Run the jobs of a crontab, each on one host",
		Long:  help,
		Example: `  tenure cron --check crontab
  tenure cron crontab --name shop --store postgres://app@db/app --listen 127.0.0.1:9100`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return cli.Usage(cmd, "want the name of one crontab file or directory, got %d arguments", len(args))
			}
			return nil
		},
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return nil, cobra.ShellCompDirectiveDefault
		},
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0]) },
	}
	set := cmd.Flags()
	set.BoolVar(&f.check, "check", false, "print the next times of each job, and run nothing; needs no store")
	set.BoolVar(&f.userColumn, "user-column", false, "a user follows each schedule, as in /etc/crontab (default: detect it)")
	set.StringVar(&f.name, "name", "", "name of this crontab, the same on all its replicas; not needed with --check")
	set.BoolVar(&f.rawOutput, "raw-output", false, "print the output of jobs unchanged, without the job's name")
	f.Add(cmd, member.FlagSet{
		Host:  true,
		Jobs:  true,
		TTL:   "time after which a silent replica is replaced",
		Quiet: "log only warnings, failures and the output of jobs", Listen: true, Peers: true,
	})
	f.defaults.Add(set)
	set.Lookup("grace").Usage = "time from TERM to KILL; if set, a shutdown waits only this long before TERM"
	cli.GroupFlags(set, "Flags for the file", "check", "name", "user-column")
	cli.GroupFlags(set, "Flags for jobs", "max-runtime", "grace", "retry", "retries", "retry-delay", "on-failure", "on-success", "on-missed", "hook-timeout",
		"catch-up", "in-order", "wait-timeout", "time-zone", "keep-output", "background", "overlap", "show-command", "stop-cmd", "stop-timeout")
	cli.GroupFlags(set, "Flags for this host", "host", "ttl", "heartbeat", "peer-listen", "peer-advertise", "peer-timeout",
		"listen", "listen-anywhere", "raw-output", "quiet")
	return cmd
}

func (f *flags) run(cmd *cobra.Command, file string) error {
	if err := f.complete(cmd); err != nil {
		return cli.Usage(cmd, "%w", err)
	}
	if err := f.checkLease(file); err != nil {
		return cli.Usage(cmd, "%w", err)
	}
	read := fingerprint(file) // before reading the file, so that a concurrent edit triggers a reload
	table, err := f.read(file)
	if refused, ok := errors.AsType[*crontab.RefusedError](err); ok {
		for _, p := range refused.Problems {
			cmd.PrintErrln("tenure:", p)
		}
		return cli.ExitWith(cli.ExitFailed, nil)
	}
	if err != nil {
		return err
	}
	crontab.MarkIgnored(cmd.Flags(), slices.Concat(table.Jobs, table.Idle)...)
	if f.check {
		cli.WarnIgnored(cmd)
		return f.printCheck(cmd, file, table, time.Now())
	}
	if f.name == "" {
		return cli.Usage(cmd, "--name is missing: give all replicas of this crontab the same name, and no other crontab, as in --name shop; "+
			"existing jobs keep their records and pauses")
	}
	if err := f.RequireStore(); err != nil {
		return err
	}
	return serve(cmd.Context(), f, file, table, read)
}

// complete validates the flags, and fills in the defaults that are computed at run time.
func (f *flags) complete(cmd *cobra.Command) error {
	f.guessUsers = !cmd.Flags().Changed("user-column")
	if cmd.Flags().Changed("name") {
		if err := cli.CheckName("--name", f.name); err != nil {
			return err
		}
		if strings.Contains(f.name, "/") {
			return fmt.Errorf("invalid --name %q: must not contain a slash, which separates the crontab's name from job names", f.name)
		}
	}
	if zone := os.Getenv("CRON_TZ"); f.defaults.Zone == "" && zone != "" {
		if _, err := jobopt.LoadZone("CRON_TZ", zone); err != nil {
			return err
		}
		f.defaults.Zone = zone
	}
	return cmp.Or(f.Check(cmd), f.defaults.Check(cmd.Flags()))
}

// checkLease returns an error if the TTL, heartbeat and stop timeout are inconsistent. If the crontab can be parsed, the values that the
// error suggests also allow for the stop commands of its jobs.
func (f *flags) checkLease(file string) error {
	err := f.Lease().Check(f.defaults.Stop)
	if err != nil {
		if table, unread := f.readFor(file, stopcmd.Lease{}); unread == nil {
			return f.Lease().Check(table.Stops()...)
		}
	}
	return err
}

func (f *flags) read(file string) (*crontab.Table, error) { return f.readFor(file, f.Lease()) }

func (f *flags) readFor(file string, l stopcmd.Lease) (*crontab.Table, error) {
	s := crontab.Settings{Defaults: f.defaults, Host: crontab.ThisHost(), Lease: l}
	if !f.guessUsers {
		s.UserColumn = &f.userColumn
	}
	return crontab.Read(file, s)
}

// fingerprint returns a string that changes whenever the crontab does. If the crontab cannot be read, it returns the error text.
func fingerprint(file string) string {
	text, err := crontab.Fingerprint(file)
	if err != nil {
		return err.Error()
	}
	return text
}

// warnings returns the warnings for a crontab that was parsed successfully.
func warnings(file string, t *crontab.Table) (texts []string) {
	for _, w := range t.Warnings {
		texts = append(texts, w.String())
	}
	if len(t.Jobs)+len(t.Idle) == 0 {
		texts = append(texts, cli.Plain(file)+" has no jobs")
	}
	return texts
}

// summary describes a parsed crontab in one line: its number of jobs, and whether it has a user column.
func summary(file string, t *crontab.Table) string {
	jobs, with := "jobs", "without"
	if len(t.Jobs) == 1 {
		jobs = "job"
	}
	if t.UserColumn {
		with = "with"
	}
	return fmt.Sprintf("%s: %d %s, read %s a user column: %s", cli.Plain(file), len(t.Jobs), jobs, with, t.Why)
}
