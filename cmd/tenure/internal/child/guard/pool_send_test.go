//go:build unix

package guard

import (
	"io"
	"sync"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestDescriptorsWaitForRoomInAFullSocket(t *testing.T) {
	ours, theirs, err := socketPair()
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, theirs)
	var reading sync.WaitGroup
	t.Cleanup(reading.Wait)
	testenv.CloseAtEnd(t, ours)
	p, m := &Pool{commands: ours}, message{line: make([]byte, 4096)}
	for n := 1; n > 0; {
		n, err = p.writeSome(m, false)
		testenv.Check(t, err)
	}
	m.rights = syscall.UnixRights(int(theirs.Fd()))
	if n, err := p.writeSome(m, false); n != 0 || err != nil {
		t.Fatalf("a full socket took %d bytes: %v", n, err)
	}
	reading.Go(func() { _, _ = io.Copy(io.Discard, theirs) }) // until ours is closed
	if n, err := p.writeSome(m, true); n == 0 || err != nil {
		t.Errorf("wrote %d bytes after the wait: %v", n, err)
	}
}
