package store

// The tests of mutants add this file to package store. MUTANT has the number of the active mutant. Without it, no result changes, and
// the file in MUTANT_REACHED gets the number of each mutant that would have changed one.

import (
	"fmt"
	"os"
	"strings"
	"sync"
)

var (
	activeMutant   = os.Getenv("MUTANT")
	reachedFile, _ = os.OpenFile(os.Getenv("MUTANT_REACHED"), os.O_WRONLY|os.O_APPEND, 0)
	reachedMu      sync.Mutex
	reached        = map[string]bool{}
)

func MutantCheck(number string, mutated, original bool) bool {
	if number == activeMutant {
		return mutated
	}
	if mutated != original && reachedFile != nil {
		reachedMu.Lock()
		defer reachedMu.Unlock()
		if !reached[number] {
			reached[number] = true
			fmt.Fprintln(reachedFile, number)
		}
	}
	return original
}

func MutantCond(number string, c Cond) Cond {
	c.mutants += " " + number
	return c
}

func (c Cond) Holds(e *Entry) bool {
	holds := c.reallyHolds(e)
	for number := range strings.FieldsSeq(c.mutants) {
		holds = MutantCheck(number, true, holds)
	}
	return holds
}
