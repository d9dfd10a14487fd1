//go:build unix

package guard

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// message is a request that is queued for the guard.
type message struct {
	line    []byte
	rights  []byte   // control message with the descriptors for a new command
	starts  *Process // the process that this message starts, if any
	extends *Process // if set, line is built from this process's latest deadline at write time
}

// socketPair returns the parent's end and the guard's end of a socket that can carry descriptors.
func socketPair() (*net.UnixConn, *os.File, error) {
	syscall.ForkLock.RLock() // a child that inherited the parent's end would hide the parent's death
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err == nil {
		unix.CloseOnExec(fds[0])
		unix.CloseOnExec(fds[1])
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, nil, fmt.Errorf("socket pair: %w", err)
	}
	ours, theirs := os.NewFile(uintptr(fds[0]), "commands"), os.NewFile(uintptr(fds[1]), "commands")
	defer func() { _ = ours.Close() }() // FileConn duplicates the descriptor
	conn, err := net.FileConn(ours)
	if err != nil {
		_ = theirs.Close()
		return nil, nil, err
	}
	return conn.(*net.UnixConn), theirs, nil
}

// descriptorsOf returns the descriptors of s.
func descriptorsOf(s Streams, null *os.File) ([]int, error) {
	var fds []int
	for _, f := range []*os.File{s.In, s.Out, s.Err} {
		fd := int(cmp.Or(f, null).Fd()) // Fd also puts a pipe into blocking mode, as commands expect
		if fd < 0 {
			return nil, fmt.Errorf("stream %d of the command: %w", len(fds), os.ErrClosed)
		}
		fds = append(fds, fd)
	}
	return fds, nil
}

// send writes a message to the guard without blocking. Normally the write is complete when send returns, so the message arrives even if
// this process is killed right afterward. If the socket is full, the message is queued. p.mu must be held.
func (p *Pool) send(m message) {
	if p.ended == NotKilled {
		p.queue = append(p.queue, m)
		p.pump()
	}
}

// pump writes the queued messages in order. p.mu must be held.
func (p *Pool) pump() {
	for len(p.queue) > 0 && !p.writing && p.ended == NotKilled {
		m := p.queue[0]
		p.queue[0], p.queue = message{}, p.queue[1:]
		if pr := m.extends; pr != nil {
			pr.extending = false
			m.line = encode(command{Op: opExtend, ID: pr.id, Until: &pr.deadline})
		}
		n, err := p.writeSome(m, false)
		if err != nil || n == len(m.line) {
			p.written(m, err)
			continue
		}
		m.line = m.line[n:]
		if n > 0 {
			m.rights = nil // the descriptors were sent with the first byte
		}
		p.writing = true
		p.writer.Go(func() { p.writeRest(m) })
	}
}

// writeSome writes as much of a message as fits in the socket. If the socket is full, writeSome writes nothing, unless wait is true, in
// which case it blocks.
func (p *Pool) writeSome(m message, wait bool) (n int, err error) {
	raw, err := p.commands.SyscallConn()
	if err != nil {
		return 0, err
	}
	var refused error
	err = raw.Write(func(fd uintptr) bool {
		for {
			n, refused = unix.SendmsgN(int(fd), m.line, m.rights, nil, 0)
			if !errors.Is(refused, syscall.EINTR) {
				return !wait || !isFull(refused)
			}
		}
	})
	if isFull(refused) {
		return 0, err
	}
	return n, errors.Join(err, refused)
}

// isFull reports whether err means that the socket's buffer is full. macOS returns EMSGSIZE if there is no room for the descriptors.
func isFull(err error) bool {
	return errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EMSGSIZE)
}

// writeRest writes the rest of a message, blocking until the socket has taken it or the guard is gone. It then resumes the queue.
func (p *Pool) writeRest(m message) {
	n, err := p.writeSome(m, true)
	if err == nil && n < len(m.line) {
		_, err = p.commands.Write(m.line[n:])
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.writing = false
	p.written(m, err)
	p.pump()
}

// written records the result of a write. p.mu must be held.
func (p *Pool) written(m message, err error) {
	switch {
	case err != nil:
		p.end(ByLoss, "write to the guard: "+err.Error())
	case m.starts != nil:
		m.starts.sent = true
	}
}
