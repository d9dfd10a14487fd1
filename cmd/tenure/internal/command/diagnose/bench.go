package diagnose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	terminal "golang.org/x/term"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/measure"
	"github.com/tenure-go/tenure/store/storeurl"
)

const benchHelp = `Measures how long an election has no leader, from this host: when a leader hands over, and when
it is killed.

You can run it on a store in use: it writes only under its own prefix, and cleans up.`

const (
	benchRequests = 200_000
	mostHands     = 10_000
	mostFailOvers = 100
	mostMembers   = 100
)

type benchFlags struct {
	trialFlags
	handOvers, failOvers, members int
}

// NewBench returns the command "tenure bench".
func NewBench(c *cli.Flags) *cobra.Command {
	f := benchFlags{Flags: c}
	cmd := &cobra.Command{
		Use:     "bench",
		Short:   "Measure hand-overs and takeovers over a store",
		Long:    benchHelp,
		Example: `  tenure bench --store etcd://etcd-1,etcd-2,etcd-3 --ttl 5s`,
		Args:    cli.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.check(cmd); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			return f.bench(cmd)
		},
	}
	f.add(cmd, 10*time.Minute)
	flags := cmd.Flags()
	flags.IntVarP(&f.handOvers, "hand-overs", "n", 100, "hand-overs to measure")
	flags.IntVar(&f.failOvers, "fail-overs", 5, "takeovers to measure; each takes over a TTL")
	flags.IntVar(&f.members, "members", 3, "members in the election")
	return cmd
}

func (f *benchFlags) check(cmd *cobra.Command) error {
	for _, n := range []struct {
		flag              string
		value, least, top int
	}{
		{"hand-overs", f.handOvers, 0, mostHands},
		{"fail-overs", f.failOvers, 0, mostFailOvers},
		{"members", f.members, 2, mostMembers},
	} {
		if n.value < n.least || n.value > n.top {
			return fmt.Errorf("invalid --%s %d: want %d to %d", n.flag, n.value, n.least, n.top)
		}
	}
	return f.trialFlags.check(cmd)
}

// benchmark is the result of "tenure bench".
type benchmark struct {
	store, kind string
	ttl         time.Duration
	members     int
	handOvers   measure.Sample
	failOvers   measure.FailOver
}

func (f *benchFlags) bench(cmd *cobra.Command) error {
	b := benchmark{members: f.members}
	err := f.run(cmd, "bench", benchRequests, func(ctx context.Context, t *trial) error {
		b.store, b.kind, b.ttl = storeurl.Redacted(t.url), t.caps.Name, t.ttl
		plan := measure.Plan{Open: t.space.Open, Members: f.members, TTL: t.ttl}
		err := t.awaitWrites(ctx, t.ttl)
		if err != nil {
			return err
		}
		if f.handOvers > 0 {
			plan.Count, plan.Tell = f.handOvers, t.of("hand-overs")
			b.handOvers, err = measure.HandOvers(ctx, plan)
			if err != nil {
				return fmt.Errorf("measuring hand-overs: %w", err)
			}
		}
		if f.failOvers > 0 {
			plan.Count, plan.Tell = f.failOvers, t.of("fail-overs")
			t.at("fail-overs", 0, f.failOvers)
			start := func(ctx context.Context, election string) (measure.Victim, error) {
				return startVictim(ctx, t, election)
			}
			b.failOvers, err = measure.FailOvers(ctx, plan, start)
			if err != nil {
				return fmt.Errorf("measuring takeovers: %w", err)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if f.JSON {
		return cli.PrintJSON(cmd.OutOrStdout(), b.json())
	}
	_, err = io.WriteString(cmd.OutOrStdout(), b.text(columns()))
	return err
}

// BenchmarkJSON is the JSON form of a benchmark. Measured times are in seconds.
type BenchmarkJSON struct {
	Store     string       `json:"store"`
	Kind      string       `json:"kind"`
	Members   int          `json:"members"`
	TTL       string       `json:"ttl"`
	HandOver  *FiguresJSON `json:"handOver"` // null if not measured
	FailOver  *FiguresJSON `json:"failOver"`
	BeyondTTL *FiguresJSON `json:"beyondTTL"`
}

func (b *benchmark) json() BenchmarkJSON {
	return BenchmarkJSON{
		Store: b.store, Kind: b.kind, Members: b.members, TTL: b.ttl.String(),
		HandOver: newFiguresJSON(b.handOvers), FailOver: newFiguresJSON(b.failOvers.Whole), BeyondTTL: newFiguresJSON(b.failOvers.Beyond),
	}
}

func (b *benchmark) text(width int) string {
	var s strings.Builder
	fmt.Fprintf(&s, "%s store %s, %d members, TTL %v\n", b.kind, cli.Plain(b.store), b.members, b.ttl)
	s.WriteString("The members are of this process, each with its own connection. A leader that is to be killed runs in a child process.\n\n")
	all := []measured{
		{"hand-over: function returned to next called", b.handOvers},
		{"fail-over: leader killed to next called", b.failOvers.Whole},
		{"  of it beyond the TTL after the last renewal", b.failOvers.Beyond},
	}
	putFigures(&s, all)
	for _, m := range all {
		if len(m.Sample) > 0 {
			fmt.Fprintf(&s, "\n%s\n%s", strings.TrimSpace(m.what), bars(m.Sample, width))
		}
	}
	return s.String()
}

// columns returns the width of the terminal, or 80 if standard output is not a terminal.
func columns() int {
	if width, _, err := terminal.GetSize(int(os.Stdout.Fd())); err == nil && width > 0 {
		return width
	}
	return 80
}

// errVictim is the prefix for errors about the leader process that bench starts and then kills.
var errVictim = errors.New("the leader process")
