package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/measure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/rules"
)

// verdict is the overall result of "tenure verify".
type verdict string

const (
	safe    verdict = "safe"
	atRisk  verdict = "at risk"
	notSafe verdict = "not safe"
	unknown verdict = "unknown"
)

// summaryLines is the maximum height of the summary. It leaves room for an error and the shell prompt on a 24-line screen.
const summaryLines = 22

// untested returns the rules whose tests could not finish, for example because of an outage or a timeout.
func (v *verification) untested() []rules.Result {
	return slices.DeleteFunc(slices.Clone(v.results), func(r rules.Result) bool { return r.Obstacle == nil })
}

func (v *verification) verdict() verdict {
	switch {
	case len(v.named(rules.Broken)) > 0:
		return notSafe
	case len(v.untested()) > 0:
		return unknown
	case v.hasRisk(dataLoss):
		return atRisk
	}
	return safe
}

// failure returns an error if the store breaks a rule.
func (v *verification) failure() error {
	broken := v.named(rules.Broken)
	if len(broken) == 0 {
		return nil
	}
	var names []string
	for _, r := range broken {
		names = append(names, r.Name)
	}
	return fmt.Errorf("the store breaks %s: %s", cli.Counted(len(broken), "rule"), strings.Join(names, ", "))
}

// incomplete returns an error if a rule could not be tested.
func (v *verification) incomplete() error {
	untested := v.untested()
	if len(untested) == 0 {
		return nil
	}
	return fmt.Errorf("could not test %s: %w", cli.Counted(len(untested), "rule"), untested[len(untested)-1].Obstacle)
}

// summary returns the verdict, the findings and the recommended flags. Unless the argument is true, the findings are truncated to fit a
// screen.
func (v *verification) summary(whole bool) string {
	head := slices.Concat(cli.Wrap("", strings.ToUpper(string(v.verdict()))+": "+v.reason()), cli.Wrap("Store: ", cli.Plain(v.store)))
	findings, tail := v.findings(), v.flagLines()
	tail = append(tail, "", "This command does not test a store failover or other hosts. For more risks, see:", "  "+cli.PageURL("guide/risks.md"))
	if !whole {
		tail = append(tail, "Add --details for each rule and the measured times.")
		if room := max(summaryLines-len(head)-len(tail), 2); len(findings) > room {
			findings = append(findings[:room-1], "... and more: see --details")
		}
	}
	return strings.Join(slices.Concat(head, findings, tail), "\n") + "\n"
}

// reason returns the sentence that explains the verdict.
func (v *verification) reason() string {
	kept := "the store has kept " + cli.Counted(len(v.named(rules.Holds)), "rule") + " and broken none"
	switch v.verdict() {
	case notSafe:
		return "the store breaks " + cli.Counted(len(v.named(rules.Broken)), "rule") + ". Do not use it for elections."
	case unknown:
		return fmt.Sprintf("could not test %d of %d rules, and found none broken. Run it again.", len(v.untested()), len(v.results))
	case atRisk:
		if v.refused {
			return kept + ", but members refuse it because of the risk below."
		}
		return kept + ", but its URL accepts the risk below."
	case safe:
		if v.hasRisk(unsyncedWrites) {
			return kept + ", but it does not sync each write."
		}
		if v.hasRisk(unknownDurability) {
			return kept + ", but its durability is unknown."
		}
	}
	return kept + "."
}

// findings returns lines for the broken rules, the reason why any were not tested, and this installation's risks, most serious first.
func (v *verification) findings() []string {
	var lines []string
	for _, r := range v.named(rules.Broken) {
		lines = append(lines, cli.Wrap("Broken: ", r.Name+": "+r.Rule)...)
	}
	if untested := v.untested(); len(untested) > 0 {
		lines = append(lines, cli.Wrap("Cause: ", cli.Plain(cli.Message(cli.OneLine(untested[len(untested)-1].Why))))...)
	}
	lines = append(lines, v.riskLines()...)
	if len(lines) == 0 {
		return nil
	}
	return append([]string{""}, lines...)
}

// flagLines returns the recommended flags and their effect.
func (v *verification) flagLines() []string {
	r := v.recommended
	if r == nil {
		return nil
	}
	b := boundsOf(r.Options)
	effect := fmt.Sprintf("A leader survives a store outage of about %.0f s. A failed host is replaced within about %.0f s.",
		measure.Away(b, v.rounds.Max()).Seconds(), b.Crash.Round(time.Second).Seconds())
	if r.slow {
		effect += fmt.Sprintf(" A renewal took up to %s, which is too slow for the usual flags.", brief(v.rounds.Max()))
	}
	if v.peersHelp {
		effect += " With --peer-listen IP, that takes a few seconds; leave it out on the store's own hosts."
	}
	lines := append([]string{"", "Flags for members: " + cmp.Or(r.flags(), "none, the defaults suit this store")}, cli.Wrap("  ", effect)...)
	if page, ok := storePages[v.kind]; ok {
		lines = append(lines, "  "+cli.PageURL("stores/"+page.file))
	}
	return lines
}
