//go:build unix

package main

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/tenuretest"
)

func TestMain(m *testing.M) {
	if os.Getenv(workerEnv) != "" {
		main() // the main function of a worker
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// admit begins a test that runs a campaign. Workers make requests at a fixed rate, and under the race
// detector several campaigns take more than a busy host has. So it then skips the controls, which test
// the judge and not Tenure. "make test-all" runs them.
func admit(t *testing.T, control bool) {
	t.Helper()
	testenv.Slow(t)
	_, err := etcdtest.Options{}.Binary()
	testenv.Check(t, err)
	if control && raceDetector {
		t.Skip("only one campaign runs under the race detector")
	}
	t.Parallel()
}

// TestNegativeControls breaks all workers in one way, and expects that the campaign finds it. It
// also runs intact workers, for which the campaign must find nothing.
func TestNegativeControls(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		broken string
		rules  []string // one of these must be broken; none: all must hold
	}{
		"as it should be":                        {"", nil},
		"says that it leads when it does not":    {believer, []string{string(tenuretest.OneHolder)}},
		"writes without its guard":               {unfenced, []string{string(tenuretest.FencedWrites)}},
		"takes its lease for twice as long":      {overtrusting, []string{string(tenuretest.OneHolder)}},
		"does not hear of some changes":          {deaf, []string{string(noneLost), string(oldAsTold), string(comingAndGoing)}},
		"publishes again what it has taken back": {stale, []string{string(inOrder), string(atItsWord)}},
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, tt.broken == believer || tt.broken == deaf) // one for elections, and one for clusters
			admit(t, tt.broken != "")
			c, err := run(t.Context(), settings{
				seed: 1, length: 2 * time.Minute, broken: tt.broken, log: t.Logf,
				faults: some("worker stopped for longer", "worker cut off"), passes: 1 + 9*len(tt.rules),
			})
			broken, text := rules(err)
			switch {
			case tt.rules == nil:
				if err != nil {
					t.Error(err)
				}
				table, missed := c.table()
				if t.Log(table); len(missed) > 0 {
					t.Errorf("struck no leader in office: %q", missed)
				}
			case !slices.ContainsFunc(broken, func(r string) bool { return slices.Contains(tt.rules, r) }):
				t.Errorf("got %v, want one of %q", err, tt.rules)
			default:
				t.Log(text)
			}
		})
	}
}

// A campaign whose faults hit no leader must fail.
func TestAFaultThatStrikesNoLeaderIsAFailure(t *testing.T) {
	admit(t, true)
	c, err := run(t.Context(), settings{seed: 1, log: t.Logf, faults: []fault{{
		name:  "nothing",
		aim:   func(*campaign) (victim, error) { return victim{election: "of nobody"}, nil },
		begin: func(context.Context, *campaign, victim) error { return nil },
	}}})
	if err == nil || !strings.Contains(err.Error(), "nothing: struck no leader in office in 5 times") {
		t.Errorf("got %v", err)
	}
	if table, missed := c.table(); len(missed) != 1 || !strings.Contains(table, "    5         0") {
		t.Errorf("missed %q:\n%s", missed, table)
	}
}

// rules returns the rules that were broken, and the text of the first violation.
func rules(err error) (broken []string, text string) {
	if many, ok := err.(interface{ Unwrap() []error }); ok {
		for _, err := range many.Unwrap() {
			more, first := rules(err)
			broken, text = append(broken, more...), cmp.Or(text, first)
		}
		return broken, text
	}
	var v *tenuretest.Violation
	var b *breach
	switch {
	case errors.As(err, &v):
		return []string{string(v.Rule)}, string(v.Rule) + ": " + v.Text
	case errors.As(err, &b):
		return []string{string(b.rule)}, b.Error()
	}
	return nil, ""
}
