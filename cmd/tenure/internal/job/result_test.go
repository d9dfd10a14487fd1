//go:build unix

package job

import (
	"errors"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/once"
)

func newStream() tailWriter { return tailWriter{tail: &tail{}, stream: 1, to: io.Discard} }

func TestTailKeepsTheLastLines(t *testing.T) {
	full := strings.Repeat("x", once.MaxOutput-1) + "\n"
	for name, c := range map[string]struct{ written, want string }{
		"short":                 {"a\nb", "a\nb"},
		"a line that just fits": {"a\n" + full, full},
		"a cut line is dropped": {full + "b\n", "b\n"},
		"the only line is cut":  {"abc" + full, full},
		"not UTF-8":             {"a\xffb", "a?b"},
	} {
		tail := newStream()
		_, _ = tail.Write([]byte(c.written))
		if got := tail.String(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTailHasBothStreamsInOrder(t *testing.T) {
	var out, errs strings.Builder
	var kept tail
	j := Job{Stdout: &out, Stderr: &errs}
	kept.tap(&j)
	_, _ = io.WriteString(j.Stdout, "one\nthr")
	_, _ = io.WriteString(j.Stderr, "two")
	_, _ = io.WriteString(j.Stdout, "ee\n")
	if got := kept.String(); got != "one\ntwo\nthree\n" || out.String() != "one\nthree\n" || errs.String() != "two" || j.oneStream {
		t.Errorf("kept %q of %q and %q", got, &out, &errs)
	}
	_, _ = io.WriteString(j.Stdout, strings.Repeat("flood\n", 1000))
	if got := kept.String(); !strings.HasPrefix(got, "two\nflood\n") || len(got) > once.MaxOutput || len(got) < once.MaxOutput-6 {
		t.Errorf("after a flood: %d bytes, %.20q", len(got), got)
	}
}

// FuzzTail checks that the tail stays within its limit, and does not depend on how the text is split.
func FuzzTail(f *testing.F) {
	f.Add("a line\n", uint16(1000), uint16(3))
	f.Add("ü\xff", uint16(900), uint16(2048))
	f.Fuzz(func(t *testing.T, part string, times, size uint16) {
		text := []byte(strings.Repeat(part, int(times)%1024))
		whole, split := newStream(), newStream()
		_, _ = whole.Write(text)
		for len(text) > 0 {
			n, _ := split.Write(text[:min(len(text), int(size)+1)])
			text = text[n:]
		}
		if got := split.String(); got != whole.String() || len(got) > once.MaxOutput || !utf8.ValidString(got) {
			t.Errorf("in parts %q, at once %q", got, whole.String())
		}
	})
}

func TestResult(t *testing.T) {
	for _, killed := range []guard.Reason{guard.ByDeadline, guard.ByLoss} {
		if err := result(guard.Exit{Killed: killed}, nil, nil); !errors.Is(err, once.ErrLost) {
			t.Errorf("%s: %v, want a lost run", killed, err)
		}
	}
	if err := result(guard.Exit{Killed: guard.ByGrace}, nil, nil); err != nil {
		t.Errorf("only background jobs were killed: %v", err)
	}
	if exit, ok := errors.AsType[*once.ExitError](result(guard.Exit{Signal: 9}, nil, nil)); !ok || exit.Code != 137 {
		t.Errorf("after a signal: %v", exit)
	}
	if err := result(guard.Exit{Signal: 9}, nil, nil); err.Error() != "killed by SIGKILL: exit code 137" {
		t.Errorf("after a signal: %v", err)
	}
	tail := newStream()
	_, _ = tail.Write([]byte("stuck"))
	if exit, ok := errors.AsType[*once.ExitError](result(guard.Exit{}, once.ErrTimeout, tail.tail)); !ok || exit.Output != "stuck" {
		t.Errorf("after a clean end at the time limit: %v", exit)
	}
}
