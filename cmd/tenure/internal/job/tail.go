//go:build unix

package job

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/tenure-go/tenure/once"
)

// tail keeps the last lines of a command's two streams, within once.MaxOutput bytes. Each stream has a right to half of that, so a
// flood on one does not push out the error on the other. The zero value works, and it is safe for concurrent use.
type tail struct {
	mu      sync.Mutex
	streams [2]streamTail
	writes  int
	lost    error // the first failed write to standard output, which the command itself cannot see
}

// streamTail is the end of one stream.
type streamTail struct {
	last   []byte // one byte more than the limit, which tells whether the rest begins with a whole line
	writes []int  // for each byte, the number of the write that has brought it
}

// tap makes a job's streams pass through the tail. Streams that lead to the same file share a pipe, which keeps their exact order.
func (t *tail) tap(j *Job) {
	j.oneStream = sameFile(j.Stdout, j.Stderr)
	j.Stdout = tailWriter{tail: t, stream: 0, to: j.Stdout}
	j.Stderr = tailWriter{tail: t, stream: 1, to: j.Stderr}
}

// failure returns an error if a part of the standard output is lost, which may be the job's product. If it shares a file with
// standard error, it is a log, and its loss must not repeat the work. A nil tail has no failure.
func (t *tail) failure() error {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lost
}

func sameFile(a, b io.Writer) bool {
	info := func(w io.Writer) (info os.FileInfo) {
		if f, ok := w.(*os.File); ok {
			info, _ = f.Stat() // nil is the same as no other file
		}
		return info
	}
	return os.SameFile(info(a), info(b))
}

// tailWriter writes to one stream of a tail, and to that stream's destination.
type tailWriter struct {
	*tail
	stream int
	to     io.Writer
}

func (w tailWriter) Write(p []byte) (int, error) {
	w.keep(p)
	n, err := w.to.Write(p)
	if err != nil && w.stream == 0 {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.lost = cmp.Or(w.lost, fmt.Errorf("the command's output is incomplete: %w", err))
	}
	return n, err
}

func (w tailWriter) keep(p []byte) {
	const size = once.MaxOutput + 1
	w.mu.Lock()
	defer w.mu.Unlock()
	w.writes++
	s, end := &w.streams[w.stream], p[max(0, len(p)-size):]
	s.last = append(s.last, end...)
	for range end {
		s.writes = append(s.writes, w.writes)
	}
	over := max(len(s.last)-size, 0)
	s.last, s.writes = slices.Delete(s.last, 0, over), slices.Delete(s.writes, 0, over)
}

// line is a line of a stream, with the write that has ended it.
type line struct {
	text  []byte
	write int
}

// lines returns the last whole lines within size bytes, or the end of the last line if that alone is too long.
func (s *streamTail) lines(size int) (lines []line) {
	from := max(len(s.last)-size, 0)
	if from > 0 {
		if _, whole, _ := bytes.Cut(s.last[from-1:], []byte("\n")); len(bytes.TrimSpace(whole)) > 0 {
			from = len(s.last) - len(whole)
		}
	}
	for text := range bytes.Lines(s.last[from:]) {
		from += len(text)
		lines = append(lines, line{text, s.writes[from-1]})
	}
	return lines
}

// String returns the lines of both streams as UTF-8, in the order of their arrival. A nil tail has no lines.
func (t *tail) String() string {
	if t == nil {
		return ""
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	out, errs, room := &t.streams[0], &t.streams[1], once.MaxOutput
	if len(out.last) > 0 && len(errs.last) > 0 {
		room-- // for the newline after a line that lacks one
	}
	forErrs := min(len(errs.last), max(room/2, room-len(out.last)))
	lines := append(out.lines(room-forErrs), errs.lines(forErrs)...)
	slices.SortStableFunc(lines, func(a, b line) int { return cmp.Compare(a.write, b.write) })
	var text []byte
	for _, l := range lines {
		if len(text) > 0 && text[len(text)-1] != '\n' {
			text = append(text, '\n')
		}
		text = append(text, l.text...)
	}
	return strings.ToValidUTF8(string(text), "?") // U+FFFD could make the text longer
}
