// Package logline has the form of a line in the log of a member, as text and as JSON. The member, its guard and its store share it.
// docs/guide/logs.md describes the form for users.
package logline

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

// The levels have the names that package slog gives them.
const (
	Info  = "INFO"
	Warn  = "WARN"
	Error = "ERROR"
)

// timeLayout has a fixed width, so the logs of hosts in one zone can be merged with sort.
const timeLayout = "2006-01-02T15:04:05.000Z07:00"

// Line is one entry of the log. It is also the form with --json.
type Line struct {
	Time     string `json:"time"`
	Level    string `json:"level"`
	Event    string `json:"event"`
	Election string `json:"election"`
	Token    int64  `json:"token,omitempty"`
	Message  string `json:"message"`
}

// New returns a line with the present time.
func New(level, event, election, message string) Line {
	return Line{Time: time.Now().Format(timeLayout), Level: level, Event: event, Election: election, Message: message}
}

// JSON returns the line as JSON, with a newline.
func (l Line) JSON() string {
	var b strings.Builder
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(l) // strings and numbers always encode
	// The encoder leaves DEL and the controls above it. Visible spells all but DEL as JSON does.
	return Visible(strings.ReplaceAll(strings.TrimSpace(b.String()), "\x7f", `\u007f`)) + "\n"
}

// Text returns the line for standard error, with a newline. The line begins with "tenure: ", which tells it from the
// output of the user's command.
func (l Line) Text() string {
	text := OneLine(l.Message) + "\n"
	if l.Election != "" {
		text = l.Election + ": " + text
	}
	if l.Time != "" && !inJournal() {
		text = l.Time + " " + text
	}
	return "tenure: " + text
}

// Process describes the log of this process, for code that has no log of its own.
type Process struct {
	Name string // of the election or job
	JSON bool
}

var process atomic.Pointer[Process]

// SetProcess says that this process is a member or a guard.
func SetProcess(p Process) { process.Store(&p) }

// IsJSON reports whether this process logs JSON.
func IsJSON() bool {
	p := process.Load()
	return p != nil && p.JSON
}

// Print writes a message as one line to standard error. Before SetProcess, it has neither a time nor a name.
func Print(level, event, message string) {
	text := Line{Message: message}.Text()
	if p := process.Load(); p != nil && p.JSON {
		text = New(level, event, p.Name, message).JSON()
	} else if p != nil {
		text = New(level, event, p.Name, message).Text()
	}
	fmt.Fprint(os.Stderr, text)
}
