package agent

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/shard"
)

const (
	version = 1        // protocol version
	maxLine = 64 << 10 // maximum line length in bytes, excluding the newline
)

// Request is a line from a client.
type Request struct {
	Op        string  `json:"op"`
	V         int     `json:"v,omitempty"`
	Election  string  `json:"election,omitempty"`
	ID        string  `json:"id,omitempty"`
	Endpoint  string  `json:"endpoint,omitempty"`
	Priority  int     `json:"priority,omitempty"`
	TTL       float64 `json:"ttl_ms,omitempty"` // a float, because many languages compute durations that way
	Heartbeat float64 `json:"heartbeat_ms,omitempty"`
	Shards    *int    `json:"shards,omitempty"`
	Max       int     `json:"max,omitempty"`
	Weight    int     `json:"weight,omitempty"`
	Token     *int64  `json:"token,omitempty"`
	Shard     string  `json:"shard,omitempty"`
	Error     string  `json:"error,omitempty"`
	Lost      bool    `json:"lost,omitempty"`
	Try       bool    `json:"try,omitempty"`
	Bye       bool    `json:"bye,omitempty"`
	Stay      bool    `json:"stay,omitempty"`
	Patient   bool    `json:"patient,omitempty"`
	Complete  bool    `json:"complete,omitempty"`
	Yielded   bool    `json:"yielded,omitempty"`
	Last      bool    `json:"last,omitempty"`

	PeerListen    string  `json:"peer_listen,omitempty"`
	PeerAdvertise string  `json:"peer_advertise,omitempty"`
	PeerTimeout   float64 `json:"peer_timeout_ms,omitempty"`

	Job         string  `json:"job,omitempty"`
	Schedule    string  `json:"schedule,omitempty"`
	Every       float64 `json:"every_ms,omitempty"`
	Zone        string  `json:"time_zone,omitempty"`
	Host        string  `json:"host,omitempty"`
	Retry       string  `json:"retry,omitempty"`
	Retries     *int    `json:"retries,omitempty"`
	RetryDelay  float64 `json:"retry_delay_ms,omitempty"`
	MaxRuntime  float64 `json:"max_runtime_ms,omitempty"`
	WaitTimeout float64 `json:"wait_timeout_ms,omitempty"`
	InOrder     any     `json:"in_order,omitempty"` // a bool, or the limit of outstanding times
	PID         int     `json:"pid,omitempty"`
	Signal      int     `json:"signal,omitempty"`
}

// opens reports whether r is one of the requests that must come first on a connection.
func (r Request) opens() bool {
	return r.Op == "lead" || r.Op == "once" || r.Op == "leader" || r.Op == "share"
}

func millis(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }

var errTooLong = invalid("a line is longer than %d bytes; send one JSON object per line", maxLine)

// readLine returns the next non-empty line. The final line need not end in a newline. As soon as a line exceeds maxLine, readLine returns
// errTooLong and leaves the rest of it unread.
func readLine(r *bufio.Reader) ([]byte, error) {
	var line []byte
	for {
		// Read byte by byte, because ReadSlice would block for a full buffer before we could enforce the limit.
		b, err := r.ReadByte()
		if err == nil && b != '\n' {
			line = append(line, b)
			if len(line) > maxLine {
				return nil, errTooLong
			}
			continue
		}
		line = bytes.TrimSpace(bytes.TrimPrefix(line, []byte("\ufeff")))
		if len(line) > 0 {
			return line, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// validRequest is a request that has passed validation.
type validRequest struct {
	Request
	plan plan // set only for a "once" request
}

// parse decodes and checks one line.
func parse(line []byte) (validRequest, *failure) {
	var r validRequest
	if !utf8.Valid(line) {
		return r, invalid("the line %.60q is not UTF-8", line)
	}
	err := json.Unmarshal(line, &r.Request) // still decodes the other fields if one has the wrong type
	wrong, _ := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case r.opens() && r.V != version && r.V != 0: // before type errors: another version may use other field types
		return r, &failure{"version", fmt.Sprintf("version %d of the protocol is unknown: this agent speaks version %d; install a newer tenure", r.V, version)}
	case wrong != nil && wrong.Field != "":
		return r, invalid("the field %q cannot be a JSON %.40s; see %s", wrong.Field, wrong.Value, cli.PageURL("agent-protocol.md"))
	case err != nil:
		return r, invalid("the line %.60q is not a JSON object; send one object per line", line)
	case r.opens() && r.V == 0:
		return r, &failure{"version", fmt.Sprintf(`%s has no protocol version; add "v":%d`, r.Op, version)}
	}
	switch r.Op {
	case "lead":
		err = r.checkLead()
	case "once":
		r.plan, err = r.checkOnce()
	case "leader":
		err = cli.CheckName("election name", r.Election)
	case "ask", "share", "bye":
	case "done":
		if r.Token == nil {
			return r, invalid("done has no token field; include the term's token")
		}
	default:
		return r, invalid("unknown op %.40q: want lead, once, leader, share, ask, done or bye", r.Op)
	}
	if err != nil {
		return r, invalid("%v", err)
	}
	return r, nil
}

// checkMillis checks an optional duration.
func checkMillis(field string, ms float64, least, most time.Duration) error {
	if ms != 0 && (ms < float64(least.Milliseconds()) || ms > float64(most.Milliseconds())) {
		return fmt.Errorf("invalid %s %v: want %d to %d", field, ms, least.Milliseconds(), most.Milliseconds())
	}
	return nil
}

// checkLease validates the TTL, the heartbeat and the peer timeout. Join later validates the peer addresses, and whether these values are
// consistent with the agent's flags.
func (r Request) checkLease() error {
	if err := checkMillis("ttl_ms", r.TTL, tenure.MinTTL, tenure.MaxTTL); err != nil {
		return err
	}
	if err := checkMillis("heartbeat_ms", r.Heartbeat, member.MinHeartbeat, cmp.Or(millis(r.TTL), tenure.MaxTTL)/3); err != nil {
		return fmt.Errorf("%w (the maximum is a third of the TTL)", err)
	}
	return checkMillis("peer_timeout_ms", r.PeerTimeout, tenure.MinTTL, cmp.Or(millis(r.TTL), tenure.MaxTTL))
}

// checkLead validates a "lead" request as far as is possible without a store, so that a bad request is rejected even while the store is
// unreachable.
func (r Request) checkLead() error {
	if err := cli.CheckName("election name", r.Election); err != nil {
		return err
	}
	if r.ID != "" {
		if err := cli.CheckName("id", r.ID); err != nil {
			return err
		}
	}
	if err := r.checkLease(); err != nil {
		return err
	}
	switch {
	case len(r.Endpoint) > tenure.MaxEndpoint:
		return fmt.Errorf("endpoint has %d bytes: want at most %d", len(r.Endpoint), tenure.MaxEndpoint)
	case r.Shards == nil && (r.Max != 0 || r.Weight != 0):
		return errors.New("max and weight are for shards: give shards, or leave them out")
	case r.Shards == nil:
		return nil
	case r.Try:
		return errors.New("try is for elections: leave it out, or leave out shards")
	case r.Priority != 0:
		return errors.New("priority is for elections: leave it out, or give weight")
	case r.Max < 0:
		return fmt.Errorf("invalid max %d: want at least 1", r.Max)
	case r.Weight < 0 || r.Weight > shard.MaxWeight:
		return fmt.Errorf("invalid weight %d: want 1 to %d", r.Weight, shard.MaxWeight)
	}
	if err := cli.CheckText("group name", r.Election, 1, shard.MaxName); err != nil {
		return err
	}
	return cli.CheckCount("shards", *r.Shards)
}
