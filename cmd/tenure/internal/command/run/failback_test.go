//go:build unix

package run

import (
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
)

func TestFailbackDelayFollowsTheHistory(t *testing.T) {
	t.Parallel()
	const toA = "tenure: transferred to a by --failback: it has the higher priority 2"
	type term struct {
		member string
		lasts  time.Duration
		cause  string
	}
	failed := []term{{"b", time.Minute, toA}, {"a", time.Minute, "command failed: exit code 1"}}
	for name, c := range map[string]struct {
		terms []term
		want  time.Duration
	}{
		"no failback":         {[]term{{"a", time.Second, "command failed"}}, time.Minute},
		"three have failed":   {slices.Repeat(failed, 3), 8 * time.Minute},
		"many have failed":    {slices.Repeat(failed, 49), maxFailback},
		"one has lasted":      {slices.Concat(failed, []term{{"b", time.Minute, toA}, {"a2", time.Hour, "tenure: resigned"}}, failed), 2 * time.Minute},
		"an own term lasted":  {slices.Concat(failed, []term{{"b", time.Minute, "tenure: resigned"}, {"a", time.Hour, "tenure: resigned"}}), time.Minute},
		"another term lasted": {slices.Concat(failed, []term{{"b", 2 * time.Hour, toA}, failed[1]}), 4 * time.Minute},
		"long ago":            {slices.Concat(failed, []term{{"b", failbackMemory, "tenure: resigned"}}), time.Minute},
		"another priority":    {[]term{{"b", time.Minute, toA + "0"}, failed[1]}, time.Minute},
		"transferred on":      {[]term{failed[0], {"a", time.Minute, "tenure: transferred to b by ops"}}, time.Minute},
	} {
		now := time.Now()
		var terms []tenure.PastTerm
		for _, p := range c.terms {
			terms = append(terms, tenure.PastTerm{Member: p.member, From: now, To: now.Add(p.lasts), Cause: p.cause})
			now = now.Add(p.lasts)
		}
		terms = append(terms, tenure.PastTerm{Member: "b", From: now})
		if got, _ := failbackDelay(time.Minute, terms, "a", 2, now); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestOnlyAnOperatorsTransferKeepsALeader(t *testing.T) {
	t.Parallel()
	for cause, want := range map[string]bool{
		"tenure: transferred to b":                 true,
		"tenure: transferred to b by ops: a test":  true,
		"tenure: transferred to b2 by ops":         false,
		"tenure: transferred to b by --failback: ": false,
		"tenure: drained by ops":                   false,
	} {
		terms := []tenure.PastTerm{{Token: 1, Member: "a", Cause: cause}, {Token: 2, Member: "b"}}
		if got := chosenByOperator(terms, tenure.Leader{Member: "b", Token: 2}); got != want {
			t.Errorf("%q: %v, want %v", cause, got, want)
		}
	}
}
