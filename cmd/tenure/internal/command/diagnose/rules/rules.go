// Package rules tests whether a store keeps the rules that elections depend on: each rule of the
// store's contract, and the rules of elections over the store.
package rules

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/scratch"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storetest"
)

// Outcome is the result of a trial.
type Outcome string

// The possible outcomes.
const (
	Holds        Outcome = "holds"
	Broken       Outcome = "broken"
	NotExercised Outcome = "not exercised"
)

// Result is what one trial found about one rule.
type Result struct {
	Name    string // "lease/renewed"
	Rule    string // the rule as a sentence
	Outcome Outcome
	Why     string // why it is broken, or was not exercised
}

// Tell is called with each result. Calls do not overlap.
type Tell func(Result)

// atOnce is how many cases of the contract run at the same time. Most of them only wait for a
// lease to end.
const atOnce = 6

// Contract returns how many rules Store checks.
func Contract() int { return len(storetest.Cases()) }

// Store checks the contract of a store, and returns the results in the order of the contract.
// Once ctx has ended, the remaining rules count as not exercised.
//
// A case that got no answer runs once more, alone. In a store that keeps all keys in one object,
// a large commit can lose every race against the other cases. A case whose history was compacted also
// runs again, because the writes of other programs can push it out of a short log.
func Store(ctx context.Context, space *scratch.Space, h storetest.Harness, tell Tell) []Result {
	h.Open, h.Prefix = space.Whole, space.Prefix()
	cases := storetest.Cases()
	results := make([]Result, len(cases))
	slots := make(chan struct{}, atOnce)
	var disturbed []int // indexes of cases
	var mu sync.Mutex
	var all sync.WaitGroup
	for i, c := range cases {
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			err := c.Run(ctx, h)
			results[i] = resultOf(ctx, space, c.Name, c.Rule, err)
			mu.Lock()
			defer mu.Unlock()
			if errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrCompacted) {
				disturbed = append(disturbed, i)
				return
			}
			tell(results[i])
		})
	}
	all.Wait()
	for _, i := range disturbed {
		if c := cases[i]; ctx.Err() == nil {
			results[i] = resultOf(ctx, space, c.Name, c.Rule, c.Run(ctx, h))
		}
		tell(results[i])
	}
	return results
}

// resultOf returns the result of a trial that ended with err.
func resultOf(ctx context.Context, space *scratch.Space, name, rule string, err error) Result {
	r := Result{Name: name, Rule: rule, Outcome: Holds}
	if err == nil {
		return r
	}
	r.Outcome, r.Why = Broken, reason(name, rule, err)
	switch {
	case space.Cause() != nil: // takes precedence over any other error
		r.Outcome, r.Why = NotExercised, space.Cause().Error()
	case ctx.Err() != nil:
		r.Outcome, r.Why = NotExercised, context.Cause(ctx).Error()
	case errors.Is(err, storetest.ErrNotExercised):
		r.Outcome = NotExercised
		r.Why = strings.TrimPrefix(r.Why, storetest.ErrNotExercised.Error()+": ")
	}
	return r
}

// reason returns the text of a case's error, without the name and the rule, which the result has
// already.
func reason(name, rule string, err error) string {
	text := strings.TrimPrefix(err.Error(), name+": ")
	return strings.TrimSuffix(text, "\n\trule: "+rule)
}
