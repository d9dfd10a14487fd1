//go:build unix

package faults

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

const (
	// shortTTL is the TTL of a cell's first attempt.
	shortTTL = 2 * time.Second
	// With longTTL, no lease ends and no heartbeat comes before a wait has reached its limit.
	longTTL = 5 * testenv.Patience
)

func TestMain(m *testing.M) {
	if address := os.Getenv(plainEnv); address != "" {
		fmt.Fprintln(os.Stderr, actAsPlainProgram(address))
		os.Exit(1)
	}
	logging.Disable() // the client of Redis returns each error, too
	if text := os.Getenv(memberEnv); text != "" {
		os.Exit(actAsMember(text))
	}
	code := testenv.Main(m, 1)
	if err := results.publish(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// TestFaults runs a cell for each fault on each store that can have it.
//
// A cell needs the processors until its first member works, and then mostly waits. So a few cells
// start at a time, and any number run. A busy machine starts them more slowly.
func TestFaults(t *testing.T) {
	round.Also(t, "faults/table")
	testenv.Slow(t)
	var cells sync.WaitGroup
	defer cells.Wait()
	starting := make(chan struct{}, 3)
	if round.On() {
		starting = make(chan struct{}, 5) // replicated servers wait for each other
	}
	faults := allFaults()
	slices.SortStableFunc(faults, func(a, b fault) int { return cmp.Compare(b.needs, a.needs) }) // the longest first
	for _, f := range faults {
		for _, s := range setups {
			switch {
			case !s.offers.has(f.needs):
			case s.isSlow(f) && !round.On():
				results.skip(f, s)
			default:
				starting <- struct{}{}
				started := sync.OnceFunc(func() { <-starting })
				cells.Go(func() {
					defer started()
					t.Run(f.name+"/"+s.name, func(t *testing.T) { runCell(t, f, s, started) })
				})
			}
		}
	}
}
