//go:build unix

package guard

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"syscall"

	"golang.org/x/sys/unix"
)

// lines reads whole lines from a non-blocking socket.
type lines struct {
	fd      int
	buf     [64 << 10]byte
	partial []byte
	files   []uintptr // descriptors received with the data
}

// read calls f for each complete line that is available. It returns nil when there is nothing more
// to read for now, and io.EOF when the writer has closed its end.
func (l *lines) read(f func(line []byte) error) error {
	for {
		n, err := l.receive()
		switch {
		case errors.Is(err, syscall.EINTR):
			continue
		case errors.Is(err, syscall.EAGAIN):
			return nil
		case err != nil:
			return fmt.Errorf("read commands: %w", err)
		case n == 0:
			return io.EOF // drop a partial line: the writer died while writing it
		}
		l.partial = append(l.partial, l.buf[:n]...)
		if err := l.split(f); err != nil {
			return err
		}
	}
}

// receive reads into buf, and keeps the descriptors that come with the data.
func (l *lines) receive() (int, error) {
	control := make([]byte, unix.CmsgSpace(4*(len(ownStreams)+2*maxWires)))
	n, size, _, _, err := unix.Recvmsg(l.fd, l.buf[:], control, 0)
	if err != nil {
		return 0, err
	}
	messages, _ := unix.ParseSocketControlMessage(control[:size]) // on error, supervisor.run notices the missing descriptors
	for _, m := range messages {
		fds, _ := unix.ParseUnixRights(&m)
		for _, fd := range fds {
			unix.CloseOnExec(fd) // no race with a fork, because only this thread forks
			l.files = append(l.files, uintptr(fd))
		}
	}
	return n, nil
}

// takeFiles returns the descriptors that have arrived since the last call. They all belong to one
// command, because the parent starts one command at a time.
func (l *lines) takeFiles() []uintptr {
	files := l.files
	l.files = nil
	return files
}

func closeAll(files []uintptr) {
	for _, fd := range files {
		_ = unix.Close(int(fd))
	}
}

func (l *lines) split(f func(line []byte) error) error {
	for {
		line, rest, found := bytes.Cut(l.partial, []byte{'\n'})
		if !found {
			break
		}
		l.partial = rest
		if err := f(line); err != nil {
			return err
		}
	}
	if len(l.partial) > maxLine {
		return errors.New("malformed command: line too long")
	}
	return nil
}
