//go:build unix

package pgtest

import (
	"context"
	"os"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Shutdown ends a running server as a service manager does, in the fast mode: it ends all sessions, sends its last commits to the standbys
// that are connected, and needs no recovery. Run starts it again.
func (s *Server) Shutdown(ctx context.Context) error {
	p := s.Process()
	if err := p.Signal(os.Interrupt); err != nil {
		return err
	}
	if err := testenv.Poll(ctx, func() (bool, error) { return p.HasEnded(), nil }); err != nil {
		return err
	}
	s.Server.Kill() // only forgets the process
	return p.Wait()
}
