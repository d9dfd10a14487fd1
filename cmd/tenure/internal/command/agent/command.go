package agent

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
)

const help = `Takes part in elections for programs in any language, so that they can lead from inside their
own process. A client exchanges lines of JSON with the agent, and gets a fencing token and a
deadline for each term. Each connection is an ordinary member.

The packages for Python and Node start an agent with --stdio themselves. Start one with
--socket to serve many programs, and name the socket in their TENURE_AGENT.`

const (
	defaultMaxClients = 2048
	mostClients       = 1_000_000
	fewClients        = 100 // up to this many clients, one store connection can carry all heartbeats
)

type flags struct {
	member.Flags
	stdio      bool
	probe      bool
	socket     string
	modeText   string
	mode       fs.FileMode
	maxClients int
}

// New returns the command "tenure agent".
func New(c *cli.Flags) *cobra.Command {
	f := flags{Flags: member.Flags{Flags: c}}
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Let programs in any language lead from inside their process",
		Long:  help,
		Example: `  tenure agent --socket ./agent.sock
  tenure agent --socket ./agent.sock --probe
  tenure agent --stdio`,
		Args: cli.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.check(cmd); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			if f.probe {
				return probe(cmd.Context(), f.socket)
			}
			return f.run(cmd.Context())
		},
	}
	set := cmd.Flags()
	set.StringVar(&f.socket, "socket", "", "path of the Unix socket on which to serve many clients")
	set.BoolVar(&f.stdio, "stdio", false, "serve one client on standard input and output")
	set.BoolVar(&f.probe, "probe", false, "start no agent; succeed if one answers on --socket")
	set.StringVar(&f.modeText, "socket-mode", "0600", "permissions of the socket, in octal")
	set.IntVar(&f.maxClients, "max-clients", defaultMaxClients, "client limit; 100 or fewer saves store connections")
	f.Add(cmd, member.FlagSet{TTL: "TTL of clients that choose none; for jobs 33s", Peers: true, Unwatched: true})
	f.TTL, set.Lookup("ttl").DefValue = tenure.DefaultTTL, tenure.DefaultTTL.String() // clients get the default of programs
	return cmd
}

// check reports flags that are invalid or would have no effect.
func (f *flags) check(cmd *cobra.Command) error {
	if f.probe {
		return f.checkProbe(cmd)
	}
	given := cmd.Flags().Changed
	for _, name := range []string{"socket", "socket-mode", "max-clients"} {
		if f.stdio && given(name) {
			return fmt.Errorf("--%s does not go with --stdio: leave one of them out", name)
		}
	}
	mode, err := strconv.ParseUint(f.modeText, 8, 9)
	switch {
	case !f.stdio && f.socket == "":
		return errors.New("give --socket PATH or --stdio")
	case err != nil || mode&0o600 != 0o600:
		return fmt.Errorf("invalid --socket-mode %q: want octal permissions from 0600 to 0777, such as 0660", f.modeText)
	case f.maxClients < 1 || f.maxClients > mostClients:
		return fmt.Errorf("invalid --max-clients %d: want 1 to %d", f.maxClients, mostClients)
	}
	if err := f.Check(cmd); err != nil {
		return err
	}
	f.mode = fs.FileMode(mode)
	if !given("ttl") {
		f.TTL = 0
	}
	return nil
}

// checkProbe rejects flags that configure an agent, because --probe would ignore them.
func (f *flags) checkProbe(cmd *cobra.Command) (err error) {
	if f.socket == "" {
		return errors.New("--probe needs --socket PATH")
	}
	cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if flag.Changed && flag.Name != "probe" && flag.Name != "socket" && flag.Name != "quiet" {
			err = fmt.Errorf("--%s does not go with --probe, which starts no agent: leave one of them out", flag.Name)
		}
	})
	return err
}
