// Package lastline keeps the last line of a command's output, for the message about its failure.
package lastline

import (
	"bytes"
	"strings"
)

// Max is how many bytes of a line are kept.
const Max = 256

// Writer keeps the last line that is not blank.
type Writer struct {
	line    []byte // the line so far, cut off after Max bytes
	ended   bool   // a newline has ended the line
	dropped bool   // part of the line was cut off
}

// String returns the line as UTF-8.
func (l *Writer) String() string {
	text := strings.TrimSpace(string(l.line))
	if l.dropped {
		text += "..."
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

func (l *Writer) Write(b []byte) (int, error) {
	for line := range bytes.Lines(b) {
		if l.ended && len(bytes.TrimSpace(line)) > 0 {
			l.line, l.ended, l.dropped = nil, false, false
		}
		text := bytes.TrimSuffix(line, []byte{'\n'})
		l.ended = l.ended || len(text) < len(line)
		room := Max - len(l.line)
		l.line = append(l.line, text[:min(room, len(text))]...)
		l.dropped = l.dropped || len(text) > room
	}
	return len(b), nil
}
