// Package diagnose implements the commands verify, bench and version. Elections are only as safe and fast as their store, so verify tests
// whether a user's store gives the required guarantees, and bench measures how long a change of leader takes there.
package diagnose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/measure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/rules"
	"github.com/tenure-go/tenure/store/storetest"
	"github.com/tenure-go/tenure/store/storeurl"
)

const verifyHelp = `Tests whether a store keeps the guarantees that elections need. It prints a verdict, notes on
this installation, and the flags that members should use.

You can run it on a store in use: it writes only under its own prefix, and cleans up. It
takes about half a minute. The exit code is 1 if a rule is broken, or could not be tested.`

// Limits and sizes of the tests of "tenure verify".
const (
	VerifyRequests = 20_000
	verifyRounds   = 100
	verifyHands    = 40
	verifyMembers  = 3
	// verifyLease is the longest TTL that package storetest and the measurements choose themselves.
	verifyLease = time.Minute
	// verifySlack is how far an event may overshoot its time bound. Stores check for expired leases only periodically, and the host may be
	// busy.
	verifySlack = 5 * time.Second
)

// TriesRules controls whether verify tests the rules. Tests set it to false to skip straight to the measurements.
var TriesRules = true

type verifyFlags struct {
	trialFlags
	outage  time.Duration
	details bool
}

// NewVerify returns the command "tenure verify".
func NewVerify(c *cli.Flags) *cobra.Command {
	f := verifyFlags{Flags: c, judges: true}
	cmd := &cobra.Command{
		Use:     "verify",
		Short:   "Test whether a store is fit for elections, and recommend a TTL",
		Long:    verifyHelp,
		Example: `  tenure verify --store etcd://etcd-1,etcd-2,etcd-3`,
		Args:    cli.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.check(cmd); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			return f.verify(cmd)
		},
	}
	f.add(cmd, 3*time.Minute)
	cmd.Flags().DurationVar(&f.outage, "outage", 0, "store outage that leaders must survive, for the recommended flags")
	cmd.Flags().BoolVar(&f.details, "details", false, "also print each rule, the measured times and the shortest TTL")
	return cmd
}

func (f *verifyFlags) check(cmd *cobra.Command) error {
	if f.outage < 0 || f.outage > tenure.MaxTTL {
		return fmt.Errorf("invalid --outage %v: want 0s to %v", f.outage, tenure.MaxTTL)
	}
	return f.trialFlags.check(cmd)
}

// verification is the result of "tenure verify".
type verification struct {
	store, kind, prefix string
	warning, powerLoss  string
	risks               []risk
	refused             bool
	ttl                 time.Duration // TTL of the leases used in the tests
	took                time.Duration
	requests            int64
	handles             int
	results             []rules.Result
	renewals, rounds    measure.Sample
	handOvers           measure.Sample
	advice              *measure.Advice
	recommended         *recommendation
	peersHelp           bool
}

func (v *verification) named(o rules.Outcome) []rules.Result {
	return slices.DeleteFunc(slices.Clone(v.results), func(r rules.Result) bool { return r.Outcome != o })
}

func (f *verifyFlags) verify(cmd *cobra.Command) error {
	var v verification
	began := time.Now()
	err := f.run(cmd, "verify", VerifyRequests, func(ctx context.Context, t *trial) error {
		v.store, v.kind, v.prefix, v.ttl = storeurl.Redacted(t.url), t.caps.Name, t.space.Prefix(), t.ttl
		v.warning, v.powerLoss, v.risks, v.refused = t.warning, t.durability.powerLoss, t.risks(), t.refused
		err := f.try(ctx, t, &v)
		v.requests, v.handles = t.space.Requests()
		if errors.Is(ctx.Err(), context.Canceled) {
			v.results = nil // after an interrupt, print no partial result
		}
		return err
	})
	if errors.Is(err, errAbandoned) || v.results == nil { // there are no usable results to print
		return err
	}
	v.took = time.Since(began)
	if printed := f.printVerification(cmd, &v); printed != nil {
		return printed
	}
	return errors.Join(v.failure(), err)
}

// try runs the store tests, the election tests and the measurements one after another, so that they don't distort each other's timing.
func (f *verifyFlags) try(ctx context.Context, t *trial, v *verification) error {
	tell := func(phase string, of int) rules.Tell {
		done := 0
		return func(rules.Result) {
			done++
			t.at(phase, done, of)
		}
	}
	if err := t.awaitWrites(ctx, max(t.ttl, verifyLease)); err != nil {
		return err
	}
	if !TriesRules {
		return f.measure(ctx, t, v)
	}
	results := rules.Store(ctx, t.space, storetest.Harness{TTL: t.ttl, Slack: verifySlack}, tell("rules of a store", rules.Contract()))
	results = append(results, rules.Elections(ctx, t.space, rules.ElectionOptions{TTL: t.ttl, Slack: verifySlack}, tell("rules of elections", rules.Elected()))...)
	v.results = results
	switch cause := t.space.Cause(); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case cause != nil:
		return cmp.Or(v.incomplete(), cause)
	case len(v.named(rules.Broken)) > 0:
		return nil // don't recommend a TTL for an unsafe store
	}
	measured := f.measure(ctx, t, v)
	return cmp.Or(v.incomplete(), measured)
}

// measure times renewals and hand-overs, and recommends a TTL. It is called only if the store has broken no rule.
func (f *verifyFlags) measure(ctx context.Context, t *trial, v *verification) (err error) {
	v.renewals, v.rounds, err = measure.Rounds(ctx, t.space.Open, verifyRounds, t.of("renewals"))
	if err != nil {
		return fmt.Errorf("measuring renewals: %w", err)
	}
	slowest := v.rounds.Max()
	outage := f.outage
	if outage == 0 {
		outage = measure.Outage(t.caps.MinTTL)
	}
	advice, err := measure.Advise(t.caps.MinTTL, slowest, outage)
	if err != nil {
		return err
	}
	recommended, err := recommend(t.caps, slowest, f.outage)
	if err != nil {
		return err
	}
	v.advice, v.recommended = &advice, &recommended
	v.peersHelp = recommended.peersHelp(t.caps) && !v.hasRisk(unsyncedWrites) && !v.hasRisk(dataLoss)
	v.handOvers, err = measure.HandOvers(ctx, measure.Plan{
		Open: t.space.Open, Members: verifyMembers, TTL: t.ttl, Count: verifyHands, Tell: t.of("hand-overs"),
	})
	if err != nil {
		return fmt.Errorf("measuring hand-overs: %w", err)
	}
	return nil
}
