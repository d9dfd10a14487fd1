//go:build unix

package cron

import (
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"unicode/utf8"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/logline"
	"github.com/tenure-go/tenure/internal/testenv"
)

// cut returns the lines of a stream that comes in pieces of a size.
func cut(text string, size int) string {
	var got strings.Builder
	w := &lineWriter{lines: func(lines string) { got.WriteString(lines) }}
	for ; text != ""; text = text[min(size, len(text)):] {
		_, _ = w.Write([]byte(text[:min(size, len(text))]))
	}
	w.flush()
	return got.String()
}

func TestLinesDoNotDependOnHowTheyArrive(t *testing.T) {
	t.Parallel()
	full := strings.Repeat("x", maxLine)
	for text, want := range map[string]string{
		"":                "",
		"a\r\n\nb":        "a\n\nb\n",
		full + "\nb\n":    full + "\nb\n",
		full + full + "y": full + "\n" + full + "\ny\n",
		full[1:] + "€\n":  full[1:] + "\n€\n",
	} {
		for _, size := range []int{63, 4096, 1 << 20} {
			if got := cut(text, size); got != want || !utf8.ValidString(got) {
				t.Errorf("%d bytes in pieces of %d: got %d bytes in %d lines", len(text), size, len(got), strings.Count(got, "\n"))
			}
		}
	}
}

func TestOutputCannotOverwriteTheNameOfItsJob(t *testing.T) {
	t.Parallel()
	if got, want := logline.Visible("\"a\"\tü\rb\x1b[2K\u009b"), `"a"`+"\tü"+`\rb\x1b[2K\u009b`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAStalledReaderHoldsUpOnlyRunningCommands(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const size, writes = 1 << 20, 20
		written, dropped, reads := 0, 0, make(chan struct{})
		q := newQueue(func(n int) { dropped += n })
		for range writes {
			q.add(size, func() { <-reads; written += size })
		}
		hasRoom, ended := make(chan bool, 2), make(chan struct{})
		go func() { q.awaitRoom(nil); hasRoom <- true }()
		go func() { q.awaitRoom(ended); hasRoom <- true }()
		if synctest.Wait(); len(hasRoom) != 0 {
			t.Error("a running command does not wait")
		}
		close(ended)
		<-hasRoom
		q.close() // gives up
		close(reads)
		<-hasRoom
		if <-q.ended; dropped == 0 || written < dropAbove || written+dropped != size*writes {
			t.Errorf("wrote %d bytes, and reported %d as dropped; want %d in all", written, dropped, size*writes)
		}
	})
}

func TestOutputOfAnEndedCommandIsReadDespiteADaemonAndAFullQueue(t *testing.T) {
	t.Parallel()
	q, reads := newQueue(func(int) {}), make(chan struct{})
	defer q.close()
	defer close(reads)
	for range 2 {
		q.add(waitAbove, func() { <-reads })
	}
	var got strings.Builder
	o, err := child.NewOutput(&got, q.awaitRoom)
	testenv.Check(t, err)
	fd, err := syscall.Dup(int(o.File.Fd()))
	testenv.Check(t, err)
	daemon := os.NewFile(uintptr(fd), "daemon")
	defer daemon.Close()
	want := strings.Repeat("last words\n", 700)
	_, err = io.WriteString(daemon, want)
	testenv.Check(t, err)
	if o.Close(); got.String() != want {
		t.Errorf("got %d bytes, want %d", got.Len(), len(want))
	}
}
