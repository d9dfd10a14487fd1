package protocol_test

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/tenuretest"
)

var drawFlag = flag.String("draw", "", "a folder for pictures of what the negative controls break")

// TestNegativeControls shows that the checks find the mistakes that they are for. Each control
// breaks one thing around the protocol or in the store. If users could see the mistake, the checker
// in package tenuretest must find it, too.
func TestNegativeControls(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	type control struct {
		mutation mutation
		abuse    bool   // the mistake matters only if assumptions are broken
		from     uint64 // just before the first seed that shows the mistake
		rules    []rule // the check must report that one of these is broken
		shows    bool   // whether users can see the mistake
	}
	for name, c := range map[string]control{
		"deadline counted from the reply": {mutation{sentAtReply: true}, false, 13400, []rule{ruleOneHolder}, true},
		"no evidence read":                {mutation{noEvidence: true}, true, 3000, []rule{ruleStepDown}, false},
		"a read counts as a renewal":      {mutation{readRenews: true}, false, 8700, []rule{ruleOneHolder}, true},
		"released before the function":    {mutation{releaseEarly: true}, false, 1, []rule{ruleDrain}, true},
		"stale offer accepted":            {mutation{staleOffers: true}, false, 9300, []rule{ruleOneHolder, ruleTokens}, true},
		"ended token adopted again":       {mutation{endedAgain: true}, false, 1, []rule{ruleTokens, ruleTerms}, true},
		"withdrawal not guarded":          {mutation{unguardedWithdraw: true}, false, 1600, []rule{ruleInLine, ruleProgress}, false},
		"withdrawal leaves no mark":       {mutation{unmarkedWithdraw: true}, false, 6500, []rule{ruleNothing}, false},
		"paused and drained all the same": {mutation{unguardedTakes: true}, false, 1, []rule{ruleOrders}, false},
		"deposed whoever leads by then":   {mutation{unguardedDepose: true}, false, 4500, []rule{ruleOneHolder}, true},
		"vacancies outlived too early":    {mutation{shortVacancies: true}, false, 1, []rule{ruleOneHolder}, true},
		"a midpoint that stays":           {mutation{midpointForEver: true}, false, 1, []rule{ruleWatch}, false},
		"take not guarded":                {mutation{unguardedTake: true}, false, 1, []rule{ruleOneHolder, ruleDrain}, true},
		"tokens restart after a deletion": {mutation{tokensRestart: true}, false, 2770, []rule{ruleTokens}, true},
		"store ends leases early":         {mutation{earlyLeases: true}, false, 1, []rule{ruleOneHolder}, true},
		"store judges before it writes":   {mutation{splitCommits: true}, false, 1, []rule{ruleOneHolder}, true},
		"a term on a seat that was read":  {mutation{unconfirmed: true}, false, 1, []rule{ruleOneHolder}, true},
		"no wait after a failover":        {mutation{noWait: true}, false, 1, []rule{ruleOneHolder}, true},
		"lost revisions given out again":  {mutation{noJump: true}, false, 1, []rule{ruleTokens}, true},
		"a move is an ordinary pause":     {mutation{marksUnread: true}, false, 1, []rule{ruleMoved}, false},
		"a move ends with the session":    {mutation{marksEndWithSession: true}, false, 1, []rule{ruleMoved}, false},
		"a loss counts as an unpause":     {mutation{lossIsUnpause: true}, false, 1, []rule{ruleMoved}, false},
		"a lost mark stays lost":          {mutation{marksNotRestored: true}, false, 1, []rule{ruleMarked}, false},
		"anybody enters a group":          {mutation{unguardedEntry: true}, false, 1, []rule{ruleGroup}, false},
		"a try stands in line":            {mutation{triesEnrol: true}, false, 1, []rule{ruleTryLine}, false},
		"a beaten try goes on":            {mutation{blindRefusals: true}, false, 700, []rule{ruleTryBeaten}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, s, found := search(c.from, 20_000, func(seed uint64) schedule {
				if c.mutation.unconfirmed || c.mutation.noWait || c.mutation.noJump {
					return makeFailover(seed, c.mutation)
				}
				if slices.Contains([]rule{ruleMoved, ruleMarked, ruleGroup}, c.rules[0]) {
					return makeMove(seed, c.mutation)
				}
				if c.mutation.triesEnrol || c.mutation.blindRefusals {
					return makeTries(seed, c.mutation)
				}
				return makeSchedule(seed, c.abuse, c.mutation)
			}, c.rules)
			if found == nil {
				t.Fatal("not caught")
			}
			keep, short := shrink(s, found.rule)
			tale := newTale()
			again := short.run(newCoverage(), tale)
			if again == nil || again.rule != found.rule {
				t.Fatalf("seed %d shows %v; shortened to steps %s it shows %v", s.seed, found, formatOps(keep), again)
			}
			t.Logf("seed %d, %d of %d steps: %s: %s\n%.20000s", s.seed, len(keep), len(s.ops), again.rule, again.text, tale)
			if c.shows {
				mustViolate(t, name, tale.history)
			}
		})
	}
}

// mustViolate fails the test unless the history breaks a rule of package tenuretest. With -draw it
// also draws the history.
func mustViolate(t *testing.T, name string, h *tenuretest.History) {
	t.Helper()
	var v *tenuretest.Violation
	if err := h.Check(tenuretest.Expect{Progress: simTTL}); !errors.As(err, &v) {
		t.Fatalf("the history keeps every rule: %v", err)
	}
	t.Logf("the history: %v", v)
	if *drawFlag == "" {
		return
	}
	f, err := os.Create(filepath.Join(*drawFlag, strings.ReplaceAll(name, " ", "-")+".svg"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := h.WriteSVG(f, v); err != nil {
		t.Error(err)
	}
}

// TestHistories runs schedules without broken assumptions, and checks their histories with package
// tenuretest.
func TestHistories(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	testenv.Slow(t)
	seeds.Each(t, seeds.Count(round.Size(500, 2000)), func(t *testing.T, seed uint64) {
		tale := newTale()
		s := makeSchedule(seed, false, mutation{})
		if found := s.run(newCoverage(), tale); found != nil {
			t.Fatalf("seed %d: %s: %s", s.seed, found.rule, found.text)
		}
		if err := tale.history.Check(tenuretest.Expect{Progress: boundOf(s.setting)}); err != nil {
			t.Fatalf("seed %d: %v", s.seed, err)
		}
	})
}
