//go:build unix

package agent

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"
)

// stdio is standard input and output as a connection. Their reads and writes cannot be interrupted,
// and making them non-blocking would also affect the processes that share them. So Close leaves a
// pending call behind, and the exit of the process ends it.
type stdio struct {
	closed chan struct{}
	ended  context.CancelFunc // is called at the end of the input
}

func (s stdio) Read(p []byte) (int, error) {
	n, err := s.call(os.Stdin.Read, p)
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		s.ended()
	}
	return n, err
}

func (s stdio) Write(p []byte) (int, error) { return s.call(os.Stdout.Write, p) }

func (s stdio) Close() error {
	close(s.closed)
	return nil
}

func (s stdio) call(f func([]byte) (int, error), p []byte) (int, error) {
	var n int
	result := make(chan error, 1)
	go func() {
		var err error
		n, err = f(p)
		result <- err
	}()
	select {
	case err := <-result:
		return n, err
	case <-s.closed:
		return 0, os.ErrClosed
	}
}
