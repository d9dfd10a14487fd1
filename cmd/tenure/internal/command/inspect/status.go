// Package inspect implements the commands that let an operator see what is in a store: status, leader, watch, wait, history, jobs, shards,
// nodes, state and ui. Most only read, but history, jobs, shards and state can also change what they show.
package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/store"
)

// NewStatus returns the command "tenure status".
func NewStatus(c *cli.Flags) *cobra.Command {
	var drains bool
	cmd := &cobra.Command{
		Use:   "status [NAME]",
		Short: "Print all elections, or the candidates of one",
		Long: `Without NAME, prints every election that has a leader or a candidate, or is paused. The table also
lists failed and late jobs. It begins with the election outages: elections that have lost all their
members without a clean end. "tenure history NAME --clear" removes such an election. --json omits
these jobs and elections while they have no members.

An election is "failing", in JSON too, after three failed terms in a row. It recovers when a term
ends cleanly or lasts long enough. The note "not stopped" marks work that a member fails to stop.
If work must wait because the store has failed over or lost data, a note says so, and JSON has the
field "wait".

With NAME, prints the leader and then the waiting candidates, the next leader first. Notes below them
report a deposed leader, a pause, an election outage, the leader's deputy, the last run of a job, and
members that are not ready. VERSION is that of Tenure, and RELEASE that of "tenure run --release".
JSON has "version", "release" and "not_ready". States:

    leading
    deposed       was the leader, and has not confirmed a stop
    waiting       waits to lead
    aside         backs off for a while; leads if a transfer names it
    ineligible    is unhealthy, or may not lead by its policy
    draining      gives up its leaderships and takes none, see "tenure drain"
    withdrawn     has left

A group of shards or slots is one row, which shows what each member holds and which shards do not work.
Its leader is the member that assigns them. With NAME, each member has a line. Long lists are cut;
--json has all of them, in the field "group". Degraded groups and group outages come first:

    degraded      shards fail, are stuck or have no holder, or a slot is free while a member waits
    outage        has no members, or shards fail and none works; see "tenure help shards"
    stopped       has no members, and the last one ended cleanly

Each drain has a line below the table, with the command that ends it. In JSON,
an election has the drains of its members in the field "drains". Use --drains
--json to get all, even those of members and hosts that are down.`,
		Example: `  tenure status
  tenure status web`,
		Args: cli.OptionalElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			if drains && len(args) > 0 {
				return cli.Usage(cmd, "--drains lists the drains of the whole store: leave NAME out")
			}
			st, url, err := c.Reading().Open(cmd.Context())
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // nothing was written
			if drains {
				return showDrains(c, cmd, st, url)
			}
			if len(args) == 0 {
				return showAll(c, cmd, st, url)
			}
			var e snapshot.Entry
			var incomplete error
			err = readPromptly(cmd, st, func(st store.Store) error {
				status, err := tenure.NewView(st, args[0]).Status(cmd.Context())
				if err == nil {
					e, incomplete = snapshot.Complete(cmd.Context(), st, status)
				}
				if err == nil && e.Group != nil {
					e.Group.SetUnavailable(status)
				}
				return err
			})
			if err != nil {
				return err
			}
			noteIncomplete(cmd, incomplete)
			if e.Job == nil && e.Group == nil && len(e.Unstopped) == 0 && e.Wait == nil {
				noteUnknown(cmd, st, url, e.Status)
			}
			noteIdleLocalStore(c, cmd, st)
			one := []snapshot.Entry{e}
			snapshot.SetPauseTimes(cmd.Context(), st, one)
			noteIncomplete(cmd, snapshot.SetMembers(cmd.Context(), st, one))
			return printStatus(c, cmd, one[0])
		},
	}
	cmd.Flags().BoolVar(&drains, "drains", false, "print only the drains of members and hosts")
	return cmd
}

func showAll(c *cli.Flags, cmd *cobra.Command, st store.Store, url string) error {
	var s snapshot.Snapshot
	err := readPromptly(cmd, st, func(st store.Store) (err error) {
		s, err = snapshot.Read(cmd.Context(), st, snapshot.All)
		return err
	})
	noteIncomplete(cmd, s.Incomplete)
	noteStoreWait(cmd, s.Wait)
	all := statusRows(s)
	snapshot.SetPauseTimes(cmd.Context(), st, all)
	switch {
	case err != nil:
	case len(all) > 0:
		noteIncomplete(cmd, snapshot.SetMembers(cmd.Context(), st, all))
		noteIdleLocalStore(c, cmd, st)
	default:
		if !c.JSON && s.Incomplete == nil {
			noteNoRows(cmd, url, len(s.Entries))
		}
		noteUnnamed(cmd, url)
	}
	return cmp.Or(printSurvey(c, cmd, all, s.Drains...), err)
}

func printSurvey(c *cli.Flags, cmd *cobra.Command, all []snapshot.Entry, drains ...snapshot.Drain) error {
	if c.JSON {
		for _, e := range all {
			if !e.Present && e.Group == nil && len(e.Unstopped) == 0 { // scripts assume that every listed election has members
				continue
			}
			if err := cli.PrintJSON(cmd.OutOrStdout(), e.JSON()); err != nil {
				return err
			}
		}
		return nil
	}
	t := table{{"ELECTION", "LEADER", "TOKEN", "ENDPOINT", "WAITING", "NOTE"}}
	for _, e := range all {
		leader, token, endpoint := "-", "-", "-"
		if e.Leader != nil {
			leader, token, endpoint = cli.Plain(e.Leader.Member), fmt.Sprint(e.Leader.Token), orDash(e.Leader.Endpoint)
		}
		waiting := 0
		for _, candidate := range e.Candidates {
			if candidate.State == string(keyspace.Waiting) {
				waiting++
			}
		}
		words := append(notes(e), stateNote(e, keyspace.Draining, "drained")...)
		if g := e.Group; g != nil {
			waiting, words = g.Waiting, slices.Concat(groupNotes(g, shortList), troubleNotes(g, 1), holdersNote(g), words, stateNote(e, keyspace.Ineligible, "ineligible"))
		}
		words = slices.Concat(unstoppedNotes(e.Unstopped, 1), words, notReadyNote(e))
		t.add(cli.Plain(e.Election), leader, token, endpoint, fmt.Sprint(waiting), cmp.Or(strings.Join(words, "; "), "-"))
	}
	t.addDrains(drains)
	return t.print(cmd.OutOrStdout())
}

func printStatus(c *cli.Flags, cmd *cobra.Command, e snapshot.Entry) error {
	if c.JSON {
		return cli.PrintJSON(cmd.OutOrStdout(), e.JSON())
	}
	var t table
	words := notes(e)
	if e.Group != nil {
		t = groupTable(e.Group)
	} else {
		t = candidateTable(e)
	}
	for _, note := range slices.Concat(unstoppedNotes(e.Unstopped, troubleLines), words, notReadyReasons(e)) {
		t.add(note)
	}
	t.addDrains(e.Drains)
	return t.print(cmd.OutOrStdout())
}

// stateNote names the first few candidates in the given state. It is for the overview table, which has no row per candidate.
func stateNote(e snapshot.Entry, state keyspace.CandidateState, label string) []string {
	var names []string
	for _, candidate := range e.Candidates {
		if candidate.State == string(state) {
			names = append(names, cli.Plain(candidate.Member))
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return []string{label + ": " + firstNames(names)}
}

// firstNames joins the first three names and counts the rest, as in "a, b, c and 2 more".
func firstNames(names []string) string {
	const most = 3
	note := strings.Join(names[:min(most, len(names))], ", ")
	if len(names) > most {
		note += fmt.Sprintf(" and %d more", len(names)-most)
	}
	return note
}

// notes returns the remarks to print for an election. They cover a failover delay, an outage, repeated failures, a missing leader, a pause,
// the peer that watches the leader, and the state of the election's job.
func notes(e snapshot.Entry) []string {
	var all []string
	if e.Wait != nil {
		all = append(all, waitNote(e))
	}
	if e.Outage != nil {
		all = append(all, outageNote(*e.Outage))
	}
	if e.Failing != nil {
		all = append(all, failingNote(*e.Failing))
	}
	if e.Vacancy != nil {
		all = append(all, "vacant: "+cli.VacancyText(*e.Vacancy))
	}
	if e.Paused != nil {
		all = append(all, "paused"+cli.ReasonText(*e.Paused)+sinceText(e.PausedSince))
	}
	if e.Deputy != "" {
		all = append(all, "deputy: "+cli.Plain(e.Deputy))
	}
	if e.Job != nil {
		all = append(all, jobNote(*e.Job, e.Unstopped))
	}
	return all
}
