package serve

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/embedded"
	"github.com/tenure-go/tenure/store/etcdstore"
)

// NewServers returns the command "tenure servers".
func NewServers(c *cli.Flags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "servers",
		Short: `List, back up or remove the servers of "tenure serve"`,
		Long: `Lists the servers of the --store with their role, health, size and the expiry of their
certificates. It then lists each problem, such as a full database, and how to fix it.
It needs only one server that answers.`,
		Example: `  tenure servers --store etcd://10.0.0.1,10.0.0.2,10.0.0.3`,
		Args:    cobra.ArbitraryArgs, // let CommandNeeded report an unknown subcommand, not cobra
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return cli.CommandNeeded(cmd, args)
			}
			return withCluster(c, cmd, func(client *clientv3.Client) error { return listServers(c, cmd, client) })
		},
	}
	cmd.AddCommand(newBackup(c), newRemove(c))
	return cmd
}

// withCluster calls use with an etcd client for the servers in --store.
func withCluster(c *cli.Flags, cmd *cobra.Command, use func(*clientv3.Client) error) error {
	otherStore := fmt.Errorf(`the store has no servers of "tenure serve"; give the --store that a server prints, or set %s`, stores.StoreEnv)
	if !c.NamesStore() {
		return otherStore
	}
	st, _, err := c.Reading().Open(cmd.Context())
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }() // all writes are already acknowledged
	cluster, ok := st.(*etcdstore.Store)
	if !ok {
		return otherStore
	}
	return use(cluster.Client())
}

// ServerJSON is one line of "tenure servers --json".
type ServerJSON struct {
	Server      string    `json:"server"`
	Role        string    `json:"role"`
	Health      string    `json:"health"`
	Client      string    `json:"client,omitempty"`
	Peer        string    `json:"peer"`
	Size        int64     `json:"size,omitempty"`
	Quota       int64     `json:"quota,omitempty"`
	Expires     time.Time `json:"expires,omitzero"`
	Unreachable []string  `json:"unreachable,omitempty"`
	Troubles    []string  `json:"troubles,omitempty"`
}

func newServerJSON(h embedded.Health) ServerJSON {
	s := ServerJSON{
		Server: h.Name, Role: "follower", Health: "ok", Client: h.Client, Peer: h.Peer, Size: h.Size, Quota: h.Quota,
		Expires: h.Expires.UTC(), Unreachable: h.Unreachable, Troubles: h.Troubles,
	}
	switch {
	case !h.Voter:
		s.Role = "joining"
	case h.Leader:
		s.Role = "leader"
	}
	switch {
	case !h.Answers:
		s.Health = "down"
	case h.Voter && !h.Majority:
		s.Health = "no-majority"
	case len(h.Troubles) > 0:
		s.Health = "trouble"
	}
	return s
}

func listServers(c *cli.Flags, cmd *cobra.Command, client *clientv3.Client) error {
	all, err := embedded.Servers(cmd.Context(), client)
	if err != nil {
		return err
	}
	if c.JSON {
		for _, h := range all {
			err = cmp.Or(err, cli.PrintJSON(cmd.OutOrStdout(), newServerJSON(h)))
		}
	} else {
		err = printServers(cmd.OutOrStdout(), all)
	}
	switch v := verdictOn(all); {
	case err != nil:
		return err
	case !v.majority:
		return cli.ExitWith(cli.ExitNobody, nil)
	case v.troubled:
		return cli.ExitWith(cli.ExitTrouble, nil)
	}
	return nil
}

// verdict summarizes the health of a cluster.
type verdict struct {
	voters, working    int
	majority, troubled bool
	differ, full       bool
}

func verdictOn(all []embedded.Health) (v verdict) {
	for _, h := range all {
		if h.Voter {
			v.voters++
		}
		if h.Majority {
			v.working++
		}
		v.differ, v.full = v.differ || len(h.Differs) > 0, v.full || h.Full
		v.troubled = v.troubled || len(h.Troubles) > 0
	}
	v.majority = v.working > 0
	v.troubled = v.troubled || v.voters == 2 // with two voters, losing either one stops the cluster
	return v
}

func (v verdict) String() string {
	switch spare := v.working - v.voters/2 - 1; {
	case !v.majority:
		return "There is no majority, so elections are blocked."
	case v.differ:
		return "The servers have different data."
	case v.full:
		return "The database is full, so elections are blocked."
	case v.voters == 1:
		return "The cluster has one server. Elections are blocked while it is down."
	case spare <= 0:
		return fmt.Sprintf("%d of %d servers work. The next loss stops all elections.", v.working, v.voters)
	case v.troubled:
		return fmt.Sprintf("%d of %d servers work.", v.working, v.voters)
	default:
		return fmt.Sprintf("%d of %d servers work. The cluster survives the loss of %d.", v.working, v.voters, spare)
	}
}

func printServers(out io.Writer, all []embedded.Health) error {
	var table, troubles strings.Builder
	table.WriteString("SERVER\tROLE\tHEALTH\tSIZE\tCERTIFICATE UNTIL\tADDRESS\n")
	for _, h := range all {
		s, name, size, expires := newServerJSON(h), cli.Plain(cmp.Or(h.Name, h.Peer)), "-", "-"
		if h.Quota > 0 {
			size = bytesText(h.Size) + " of " + bytesText(h.Quota)
		}
		if !h.Expires.IsZero() {
			expires = s.Expires.Format(time.DateOnly)
		}
		table.WriteString(strings.Join([]string{name, s.Role, s.Health, size, expires, cli.Plain(cmp.Or(h.Client, "-"))}, "\t") + "\n")
		for _, text := range h.Troubles {
			if h.Answers {
				text = name + ": " + text
			}
			troubles.WriteString(cli.Plain(text) + "\n")
		}
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	_, err := fmt.Fprintf(w, "%s\n%v\n%s", &table, verdictOn(all), &troubles)
	return errors.Join(err, w.Flush())
}

func bytesText(n int64) string { return humanize.IBytes(uint64(max(n, 0))) }

// ChangeJSON is printed with --json after a backup, a restore or a removal.
type ChangeJSON struct {
	Event  string `json:"event"`
	Server string `json:"server,omitempty"`
	File   string `json:"file,omitempty"`
	Size   int64  `json:"size,omitempty"`
	// Unconfirmed means that no majority of the servers confirmed the backup's data, so recent writes may be missing.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

func printChange(c *cli.Flags, cmd *cobra.Command, text string, change ChangeJSON) error {
	if c.JSON {
		return cli.PrintJSON(cmd.OutOrStdout(), change)
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), text)
	return err
}

func newRemove(c *cli.Flags) *cobra.Command {
	var f cli.OrderFlags
	cmd := &cobra.Command{
		Use:   "remove SERVER",
		Short: "Permanently remove a server",
		Long: `Removes SERVER from the cluster. If it runs, it stops, and it cannot return with its data. The
command refuses if the other servers would have no majority.`,
		Example: `  tenure servers remove c`,
		Args:    cli.AsUsed,
		RunE: func(cmd *cobra.Command, args []string) error {
			name := args[0]
			if err := f.Check(); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			return withCluster(c, cmd, func(client *clientv3.Client) error {
				if err := f.Confirm("Remove server %s from its cluster permanently?", cli.Plain(name)); err != nil {
					return err
				}
				if err := embedded.Remove(cmd.Context(), client, name); err != nil {
					return err
				}
				text := fmt.Sprintf("server %s was removed; disable its service, and move its data directory aside", cli.Plain(name))
				return printChange(c, cmd, text, ChangeJSON{Event: "removed", Server: name})
			})
		},
	}
	f.AddYes(cmd)
	return cmd
}
