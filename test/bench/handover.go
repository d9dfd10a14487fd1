package bench

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

const (
	// handOverTTL is so long that renewals hardly disturb the hand-overs.
	handOverTTL = 30 * time.Second
	work        = 5 * time.Millisecond   // how long a leader's work takes to end
	term        = 150 * time.Millisecond // as in "tenure bench"
)

// handOvers measures the hand-overs of another system, each after a term.
func handOvers(t *testing.T, rounds int, enrol func() (field, error)) (s sample) {
	f, err := enrol()
	testenv.Check(t, err)
	defer func() { testenv.Check(t, f.close()) }()
	for range rounds {
		drain(t.Context(), term)
		took, err := f.handOver(t.Context())
		testenv.Check(t, err)
		s.add(took)
	}
	return s
}
