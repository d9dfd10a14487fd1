//go:build unix

package child

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"
)

// maxPipe is the most that a pipe holds, unless an administrator has raised the limit.
const maxPipe = 1 << 20

// closeWait is how long a pipe may stay open after its child's end without a daemon. A guard or a concurrent fork has it for a moment.
const closeWait = 200 * time.Millisecond

// Output is a pipe that copies one output stream of a child to a writer.
type Output struct {
	File *os.File // the child's end

	to       io.Writer
	throttle func(ended <-chan struct{})
	r        *os.File
	ended    chan struct{} // closed when the child has ended
	copied   chan struct{}
}

// NewOutput starts to copy. The child goes on after an error of the writer, but a broken pipe breaks its pipe too. throttle, if not
// nil, is called before each read, and may block until ended is closed.
func NewOutput(to io.Writer, throttle func(ended <-chan struct{})) (*Output, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("pipe for the output of a command: %w", err)
	}
	w.Fd() // makes this end blocking, as commands expect
	o := &Output{File: w, to: to, throttle: throttle, r: r}
	o.start()
	return o, nil
}

func (o *Output) start() {
	o.ended, o.copied = make(chan struct{}), make(chan struct{})
	go func() {
		defer close(o.copied)
		buf := make([]byte, 4<<10)
		for {
			if o.throttle != nil {
				o.throttle(o.ended)
			}
			n, err := o.r.Read(buf)
			if err != nil {
				o.drain(o.to, buf)
				return
			}
			if _, err := o.to.Write(buf[:n]); errors.Is(err, syscall.EPIPE) {
				_ = o.r.Close()
				return
			}
		}
	}()
}

// stop copies what the pipe holds, and nothing after that.
func (o *Output) stop() {
	_ = o.r.SetReadDeadline(time.Now()) // pipes have deadlines on every Unix
	close(o.ended)
	<-o.copied
}

// Sync returns when all output up to now is copied, whatever the throttle says.
func (o *Output) Sync() {
	o.stop()
	_ = o.r.SetReadDeadline(time.Time{})
	o.start()
}

// drain copies what the pipe holds now. It does not wait for the end of the stream, because a daemon
// that the child has started may keep the pipe open. It reports whether a process does so.
func (o *Output) drain(to io.Writer, buf []byte) (held bool) {
	raw, err := o.r.SyscallConn()
	if err != nil {
		return false
	}
	_ = raw.Control(func(fd uintptr) { // fails only for a closed file
		for left := maxPipe; left > 0; {
			n, _ := syscall.Read(int(fd), buf) // does not block, so it is not interrupted
			held = n != 0
			if n <= 0 {
				return
			}
			_, _ = to.Write(buf[:n])
			left -= n
		}
	})
	return held
}

// Close copies the rest of the output, and closes the pipe. Call it after the child has ended.
func (o *Output) Close() {
	_ = o.File.Close()
	o.stop()
	_ = o.r.Close()
}

// Release is Close for a child whose daemons must not die of a broken pipe. If one still holds the pipe, another process discards the
// further output, and this one keeps nothing. An error means that the pipe is broken after all.
func (o *Output) Release() (held bool, err error) {
	_ = o.File.Close()
	o.stop()
	defer func() { _ = o.r.Close() }()
	_ = o.r.SetReadDeadline(time.Now().Add(closeWait))
	_, _ = io.Copy(io.Discard, o.r) // a stall of this process also ends it, so drain decides
	if !o.drain(io.Discard, make([]byte, 4<<10)) {
		return false, nil
	}
	return true, discard(o.r)
}

// NewInput returns a pipe that holds a text, and a function that closes it.
func NewInput(text string) (r *os.File, done func(), err error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, nil, fmt.Errorf("pipe for the input of a command: %w", err)
	}
	r.Fd() // makes this end blocking, as commands expect
	written := make(chan struct{})
	go func() {
		defer close(written)
		_, _ = io.WriteString(w, text) // a child need not read its input
		_ = w.Close()
	}()
	return r, func() {
		_, _ = r.Close(), w.Close() // ends a write that still waits
		<-written
	}, nil
}
