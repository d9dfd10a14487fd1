package agent

import (
	"errors"
	"fmt"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/shard"
)

// Event is a line that the agent sends to a client. A field is a pointer if its zero value must be sent.
type Event struct {
	Ev       string   `json:"ev"`
	V        int      `json:"v,omitempty"`
	Agent    string   `json:"agent,omitempty"`
	Ops      []string `json:"ops,omitempty"`
	Socket   string   `json:"socket,omitempty"`
	Member   *string  `json:"member,omitempty"`
	Endpoint string   `json:"endpoint,omitempty"`
	TTL      int64    `json:"ttl_ms,omitempty"`
	Token    *int64   `json:"token,omitempty"`
	Stop     int64    `json:"stop_ms,omitempty"`
	Hung     int64    `json:"hung_ms,omitempty"`
	Shard    string   `json:"shard,omitempty"`
	Index    *int     `json:"index,omitempty"`
	Count    int      `json:"count,omitempty"`
	Epoch    int64    `json:"epoch,omitempty"`
	At       string   `json:"at,omitempty"`
	Previous string   `json:"previous,omitempty"`
	Attempt  int      `json:"attempt,omitempty"`
	State    string   `json:"state,omitempty"`
	Here     *bool    `json:"here,omitempty"`
	Due      *bool    `json:"due,omitempty"`
	Left     *int64   `json:"left_ms,omitempty"`
	Cause    string   `json:"cause,omitempty"`
	Lost     *bool    `json:"lost,omitempty"`
	Code     string   `json:"code,omitempty"`
	Message  string   `json:"message,omitempty"`

	// Ineffective marks a "trouble" event as a warning that an option has no effect.
	Ineffective bool `json:"ineffective,omitempty"`
}

// ops lists the requests and features that the agent advertises in its "hello" event.
var ops = []string{"lead", "ask", "done", "share", "try", "once", "trouble", "heartbeat", "peers", "bye", "stay", "patient", "leader", "due", "in_order"}

// failure is an error that is sent to the client as an "error" event.
type failure struct{ code, message string }

func (f *failure) Error() string { return f.message }

func invalid(format string, args ...any) *failure {
	return &failure{"invalid", fmt.Sprintf(format, args...)}
}

// errRequestComplete ends a connection whose request has been answered. It is not sent to the client.
var errRequestComplete = &failure{"", "the client's request is complete"}

// Causes with which the agent ends terms. They appear in the election's history.
var (
	errShutdown = &failure{"shutdown", "the agent is stopping"}
	errClosed   = errors.New("the client has closed its connection")
	errDied     = fmt.Errorf("%w: %s", history.ErrCommandFailed, history.ClientDied)
	errSilent   = errors.New("the client did not send an ask request in time")
)

// failureOf converts the error that ended a request into the failure to send to the client.
func failureOf(err error) *failure {
	if f, ok := errors.AsType[*failure](err); ok {
		return f
	}
	switch {
	case errors.Is(err, tenure.ErrDuplicateMember):
		return &failure{"duplicate", err.Error()}
	case errors.Is(err, once.ErrOutOfOrder):
		return &failure{"out_of_order", err.Error()}
	case errors.Is(err, tenure.ErrInvalid):
		return invalid("%v", err)
	}
	return &failure{"store", err.Error()}
}

// causeOf returns the "cause" and "lost" fields of the "stop" event for a term that ended with cause.
func causeOf(cause error) (word string, lost bool) {
	for _, c := range []struct {
		err  error
		word string
		lost bool
	}{
		{tenure.ErrDeposed, "deposed", true},
		{tenure.ErrSessionExpired, "expired", true},
		{tenure.ErrUnproven, "expired", true},
		{tenure.ErrLost, "lost", true},
		{errSilent, "silent", true},
		{tenure.ErrDrained, "drained", false},
		{tenure.ErrTransferred, "transferred", false},
		{shard.ErrRebalanced, "rebalanced", false},
		{shard.ErrSpecChanged, "resharded", false},
		{errShutdown, "shutdown", false},
		{once.ErrTimeout, "timeout", false},
	} {
		if errors.Is(cause, c.err) {
			return c.word, c.lost
		}
	}
	return "yielded", false
}
