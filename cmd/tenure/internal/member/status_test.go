//go:build unix

package member

import (
	"testing"

	"github.com/tenure-go/tenure"
)

func TestLateEndOfATermLeavesANewerStatus(t *testing.T) {
	t.Parallel()
	var s Status
	trace, term := s.trace(), tenure.TermInfo{Election: "n", Token: 7}
	trace.Elected(term)
	s.Set("waits to lead n")
	trace.Ended(term, tenure.ErrLost)
	if s.state != "waits to lead n" {
		t.Errorf("the status is %q", s.state)
	}
}
