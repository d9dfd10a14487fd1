//go:build unix

package clients

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// A protocolCase is one entry of clients/cases.json. Args are the probe's arguments, which clients/README.md explains.
type protocolCase struct {
	Name  string
	Args  string
	Old   bool // hello has no ops
	Steps []step
}

// A step is one part of a case. The runner sends hello on each new connection, and handles the fields in this order:
//
//	use         run the steps of that entry of "parts"
//	send        send this line to the client
//	tell        send this command to the probe
//	block       send the command block for this term, with blockTime
//	asked       wait until an ask has no answer
//	answer      do the same, and answer the oldest ask with this left_ms
//	answer_all  answer each ask with this left_ms from now on
//	hang_up     close the runner's direction of the connection ("half"), or both ("full")
//	allow       ignore these events from now on
//	expect      wait for these events, in any order
//	quiet       wait for this many milliseconds
//
// An event is a line of the client, a line of the probe, "connect", "close", or the probe's "exit". An object matches a
// line that has its fields, and a string matches a line that starts with its words. An ask or a bye may come at any
// time. Any other event fails the case.
//
// A busy machine can fail a step with "prompt", because the client must act before a short deadline; see check. A delay
// cannot fail any other step.
type step struct {
	Use       string         `json:"use,omitempty"`
	Send      map[string]any `json:"send,omitempty"`
	Tell      string         `json:"tell,omitempty"`
	Block     string         `json:"block,omitempty"`
	Asked     bool           `json:"asked,omitempty"`
	Answer    *int           `json:"answer,omitempty"`
	AnswerAll *int           `json:"answer_all,omitempty"`
	HangUp    string         `json:"hang_up,omitempty"`
	Allow     []any          `json:"allow,omitempty"`
	Expect    []any          `json:"expect,omitempty"`
	Quiet     int            `json:"quiet,omitempty"`
	Prompt    bool           `json:"prompt,omitempty"`
}

const blockTime = 500 * time.Millisecond

// promptScale stretches the times of a case with a prompt step, so that its first attempt bears a stall of a second.
const promptScale = 4

// errBrokenRule marks a failure that no delay can cause, even in a prompt step.
var errBrokenRule = errors.New("the client has broken a rule")

// check runs a case against a probe. After the failure of a prompt step it starts over with longer times.
func check(t *testing.T, probe []string, c protocolCase) error {
	first := 1
	if slices.ContainsFunc(c.Steps, func(st step) bool { return st.Prompt }) {
		first = promptScale
	}
	return testenv.Retry(t, func(scale testenv.Scale) error { return play(probe, c, first*int(scale)) })
}

// A stage is one run of a case. All its fields belong to the goroutine of play. Readers send it
// events: a string for a line of the probe, "close" or "exit"; a map for a line of the client; and
// a *net.UnixConn for a new connection.
type stage struct {
	scale   int
	hello   map[string]any
	events  chan any
	over    chan struct{}
	readers sync.WaitGroup

	stdin     io.Writer
	conns     []*net.UnixConn
	asks      []map[string]any // not yet answered
	answerAll *int
	allowed   []any
	working   bool // the probe has started work, and was not told to end any since
	log       []string
}

func play(probe []string, c protocolCase, scale int) error {
	dir, err := os.MkdirTemp("", "probe") // the path of t.TempDir can be too long for a socket
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	socket := filepath.Join(dir, "s")
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: socket})
	if err != nil {
		return err
	}
	defer listener.Close()

	s := &stage{scale: scale, events: make(chan any), over: make(chan struct{})}
	if s.hello = map[string]any{"ev": "hello", "v": 1, "agent": "cases"}; !c.Old {
		s.hello["ops"] = []string{"lead", "ask", "done", "share", "try", "once", "trouble", "due"}
	}
	var stderr testenv.Output
	cmd := testenv.Command(slices.Concat(probe, strings.Fields(c.Args))...)
	cmd.Env = append(os.Environ(), "TENURE_AGENT="+socket, "PYTHONDONTWRITEBYTECODE=1")
	cmd.Stdout, cmd.Stderr = &lineWriter{line: func(l string) { s.post(l) }}, &stderr
	cmd.WaitDelay = time.Second // a child of the probe may keep the pipes open
	if s.stdin, err = cmd.StdinPipe(); err != nil {
		return err
	}
	process, err := testenv.Start(cmd)
	if err != nil {
		return err
	}
	defer func() {
		close(s.over)
		process.Kill()
		_ = listener.Close() // ends Accept
		for _, conn := range s.conns {
			_ = conn.Close() // a step may have closed it
		}
		s.readers.Wait()
	}()
	s.readers.Go(func() { <-process.Ended(); s.post("exit") })
	s.readers.Go(func() {
		for {
			conn, err := listener.AcceptUnix()
			if err != nil {
				return
			}
			if !s.post(conn) {
				_ = conn.Close() // the case is over
			}
		}
	})

	for i, st := range c.Steps {
		if err := s.do(st); err != nil {
			if st.Prompt && !errors.Is(err, errBrokenRule) {
				err = testenv.Latef("a prompt step has failed: %w", err)
			}
			return fmt.Errorf("step %d, %s: %w\n%s\n%s", i+1, text(st), err, strings.Join(s.log, "\n"), &stderr)
		}
	}
	return nil
}

func (s *stage) post(event any) bool {
	select {
	case s.events <- event:
		return true
	case <-s.over:
		return false
	}
}

// do runs the parts of a step in the order of their fields.
func (s *stage) do(st step) error {
	limit := testenv.Patience
	if st.Prompt {
		limit = time.Duration(s.scale) * time.Second
	}
	timeout := time.After(limit)
	if st.Send != nil {
		s.send(st.Send)
	}
	if st.Tell != "" {
		s.tell(st.Tell)
	}
	if st.Block != "" {
		s.tell(fmt.Sprintf("block %d %s", int(blockTime.Milliseconds())*s.scale, st.Block))
	}
	for (st.Asked || st.Answer != nil) && len(s.asks) == 0 {
		if _, err := s.next(timeout, nil); err != nil {
			return fmt.Errorf("waiting for an ask: %w", err)
		}
	}
	if st.Answer != nil {
		s.answer(*st.Answer)
	}
	if st.AnswerAll != nil {
		for s.answerAll = st.AnswerAll; len(s.asks) > 0; {
			s.answer(*st.AnswerAll)
		}
	}
	switch st.HangUp {
	case "half":
		_ = s.conn().CloseWrite() // fails only if the client has closed, which is an event
	case "full":
		_ = s.conn().Close() // the same
	}
	s.allowed = append(s.allowed, st.Allow...)
	for want := slices.Clone(st.Expect); len(want) > 0; {
		var err error
		if want, err = s.next(timeout, want); err != nil {
			return fmt.Errorf("waiting for %s: %w", text(want), err)
		}
	}
	for end := time.After(time.Duration(st.Quiet*s.scale) * time.Millisecond); st.Quiet > 0; {
		if _, err := s.next(end, nil); errors.Is(err, os.ErrDeadlineExceeded) {
			break
		} else if err != nil {
			return err
		}
	}
	return nil
}

// next handles one event, and returns the events that are still wanted.
func (s *stage) next(timeout <-chan time.Time, want []any) ([]any, error) {
	var event any
	select {
	case event = <-s.events:
	case <-timeout:
		return want, os.ErrDeadlineExceeded
	}
	if conn, ok := event.(*net.UnixConn); ok {
		s.conns, s.asks, event = append(s.conns, conn), nil, "connect"
		s.readers.Go(func() { s.read(conn) })
		defer s.send(s.hello)
	}
	s.log = append(s.log, "> "+text(event))
	if line, ok := event.(map[string]any); ok && line["op"] == "ask" {
		if slices.ContainsFunc(s.asks, func(ask map[string]any) bool { return ask["token"] == line["token"] }) {
			return want, fmt.Errorf("%w: it has asked again before the answer", errBrokenRule)
		}
		if s.asks = append(s.asks, line); s.answerAll != nil {
			s.answer(*s.answerAll)
		}
		return want, nil
	}
	if line, ok := event.(map[string]any); ok && line["op"] == "bye" {
		return want, nil
	}
	fits := func(pattern any) bool { return matches(pattern, event) }
	s.working = s.working || fits("start")
	if i := slices.IndexFunc(want, fits); i >= 0 {
		return slices.Delete(want, i, i+1), nil
	}
	if slices.ContainsFunc(s.allowed, fits) {
		return want, nil
	}
	if fits("start") || s.working && fits(map[string]any{"op": "done"}) { // either lets two work at once
		return want, fmt.Errorf("%w: unexpected %s", errBrokenRule, text(event))
	}
	return want, fmt.Errorf("unexpected %s", text(event))
}

func (s *stage) read(conn net.Conn) {
	lines := bufio.NewScanner(conn)
	for lines.Scan() {
		var line map[string]any
		if json.Unmarshal(lines.Bytes(), &line) != nil {
			s.post("not a JSON object: " + lines.Text())
			continue
		}
		s.post(line)
	}
	if !errors.Is(lines.Err(), net.ErrClosed) {
		s.post("close")
	}
}

func (s *stage) conn() *net.UnixConn { return s.conns[len(s.conns)-1] }

func (s *stage) send(line map[string]any) {
	s.log = append(s.log, "< "+text(line))
	_, _ = fmt.Fprintln(s.conn(), text(line)) // fails only if the client has closed, which is an event
}

func (s *stage) tell(command string) {
	s.log = append(s.log, "< "+command)
	s.working = s.working && !matches("finish", command) && !matches("fail", command)
	_, _ = fmt.Fprintln(s.stdin, command) // fails only if the probe has exited, which is an event
}

// answer answers the oldest ask.
func (s *stage) answer(ms int) {
	line := map[string]any{"ev": "valid", "left_ms": ms * s.scale}
	if token, ok := s.asks[0]["token"]; ok {
		line["token"] = token
	}
	s.asks = s.asks[1:]
	s.send(line)
}

// matches reports whether an event starts with the words of a pattern, or has all its fields.
func matches(pattern, event any) bool {
	if words, ok := pattern.(string); ok {
		line, ok := event.(string)
		return ok && strings.HasPrefix(line+" ", words+" ")
	}
	line, ok := event.(map[string]any)
	for key, value := range pattern.(map[string]any) {
		ok = ok && reflect.DeepEqual(line[key], value)
	}
	return ok
}

func text(v any) string {
	if s, ok := v.(string); ok {
		return s
	}
	b, _ := json.Marshal(v) // all values come from JSON
	return string(b)
}

// A lineWriter calls a function for each whole line.
type lineWriter struct {
	line func(string)
	rest string
}

func (w *lineWriter) Write(b []byte) (int, error) {
	w.rest += string(b)
	for {
		line, rest, ok := strings.Cut(w.rest, "\n")
		if !ok {
			return len(b), nil
		}
		w.rest = rest
		w.line(strings.TrimSpace(line))
	}
}
