//go:build unix

package pgtest

import "context"

// Shutdown ends the server as a service manager does: it ends all sessions, sends its last commits to the standbys that are connected,
// and needs no recovery. Run starts it again.
func (s *Server) Shutdown(ctx context.Context) error {
	if err := s.tool(ctx, "pg_ctl", "stop", "-D", s.Data(), "-m", "fast", "-w"); err != nil {
		return err
	}
	s.Server.Kill() // only waits for the process, and forgets it
	return nil
}
