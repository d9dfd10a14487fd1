//go:build unix

package job

import (
	"io"
	"os"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

// streams connects a command to its job's input and output.
type streams struct {
	guard.Streams
	pipes             []*child.Output
	releasePipes      func()
	closeInput, flush func() // may be nil
}

func (e *Executor) open(j Job) (_ *streams, err error) {
	s := &streams{In: j.Stdin, flush: j.Flush}
	s.releasePipes = func() { e.release(j.Name, s.pipes) }
	if j.Stdin == nil {
		s.In, s.closeInput, err = child.NewInput(j.Input)
		if err != nil {
			return nil, err
		}
	}
	for stream, to := range map[**os.File]io.Writer{&s.Out: j.Stdout, &s.Err: j.Stderr} {
		if j.oneStream && stream == &s.Out {
			continue
		}
		if file, ok := to.(*os.File); ok {
			*stream = file
			continue
		}
		pipe, err := child.NewOutput(to, e.Throttle)
		if err != nil {
			s.close()
			return nil, err
		}
		if c := j.Command.Credential; c != nil {
			_ = pipe.File.Chown(int(c.UID), int(c.GID)) // lets the job's user open /dev/stdout on Linux; other systems refuse the Chown
		}
		*stream, s.pipes = pipe.File, append(s.pipes, pipe)
	}
	if j.oneStream {
		s.Out = s.Err
	}
	return s, nil
}

// close copies any remaining output, and closes the pipes.
func (s *streams) close() {
	s.releasePipes()
	for _, f := range []func(){s.closeInput, s.flush} {
		if f != nil {
			f()
		}
	}
}
