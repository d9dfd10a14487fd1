package natsstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/lookup"
	"github.com/tenure-go/tenure/store/internal/recheck"
	"github.com/tenure-go/tenure/store/internal/redial"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/regstore"
)

// requestTime is the timeout of each request. It is needed because a cluster without a leader does not respond at all.
const requestTime = 5 * time.Second

// A message with the header "KV-Operation: DEL" marks a register as removed, as in a NATS key-value bucket.
const (
	operation = "KV-Operation"
	removed   = "DEL"
)

// registers implements regstore.Registers by storing each register (a named value with compare-and-swap) as the last message on one subject
// of a stream.
type registers struct {
	settings  recheck.Settings
	link      *redial.Link[*connection]
	names     *lookup.Resolver
	admission admission
	*regstore.BookMirror
}

var _ interface {
	regstore.Registers
	regstore.Notifier
	regstore.Refresher
} = (*registers)(nil)

func stateOf(sequence uint64, header nats.Header, data []byte) regstore.State {
	if header.Get(operation) == removed {
		return regstore.State{}
	}
	return regstore.State{Version: versionOf(sequence, data), Value: data}
}

// Load implements regstore.Registers.
func (r *registers) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	now, err := redial.Do(ctx, r.link, func(ctx context.Context, c *connection) (regstore.State, error) {
		now, _, err := c.last(ctx, name)
		return now, err
	})
	return now.Value, now.Version, err
}

// last reads a register. It also returns the sequence number of the subject's last message, which may be a delete marker.
func (c *connection) last(ctx context.Context, name string) (now regstore.State, sequence uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	seen, err := c.ready(ctx)
	if err != nil {
		return now, 0, err
	}
	m, err := c.message(ctx, seen, name)
	if m == nil {
		return now, 0, err
	}
	return stateOf(m.Sequence, m.Header, m.Data), m.Sequence, nil
}

// message returns the last message of a register, or nil if there is none.
func (c *connection) message(ctx context.Context, seen *history, name string) (*jetstream.RawStreamMsg, error) {
	m, err := c.get(ctx, name)
	if errors.Is(err, jetstream.ErrStreamNotFound) && !c.opts.ReadOnly { // the server has lost its data
		if _, err = c.create(ctx, c.conf); err == nil {
			m, err = c.get(ctx, name)
		}
	}
	if errors.Is(err, jetstream.ErrMsgNotFound) || errors.Is(err, jetstream.ErrStreamNotFound) && c.opts.ReadOnly {
		return nil, nil
	}
	if err != nil {
		return nil, fail(err)
	}
	seen.note(name, stateOf(m.Sequence, m.Header, m.Data).Version)
	return m, nil
}

func (c *connection) get(ctx context.Context, name string) (m *jetstream.RawStreamMsg, err error) {
	stream, err := c.stream(ctx)
	if err != nil {
		return nil, err
	}
	err = c.refusals.ask(ctx, "STREAM.MSG.GET."+c.name, func(ctx context.Context) (err error) {
		m, err = stream.GetLastMsgForSubject(ctx, c.subject+name)
		return err
	})
	return m, err
}

// RefusesWrites tells regstore whether the store was opened for reading only.
func (r *registers) RefusesWrites() bool {
	c, _ := r.link.Current()
	return c.opts.ReadOnly
}

// Server tells regstore where to find the verdict on the stream's settings.
func (r *registers) Server() revisions.Server {
	return revisions.Server{Settings: &r.settings, Names: r.names}
}

// Swap implements regstore.Registers.
func (r *registers) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if r.RefusesWrites() {
		return "", fmt.Errorf("%w: nats: the store was opened for reading; open it without Options.ReadOnly to write", store.ErrUnsupported)
	}
	if limit := r.Limit(); len(value) > limit {
		return "", fmt.Errorf("%w: nats: the value is %d bytes; the limit is %d bytes", store.ErrTooLarge, len(value), limit)
	}
	value = bytes.Clone(value) // copy it, because a request can still be in flight after Swap returns
	return redial.Do(ctx, r.link, func(ctx context.Context, c *connection) (regstore.Version, error) {
		seen, err := c.ready(ctx)
		if err != nil {
			return "", err
		}
		server, err := r.checkLoss(ctx, c, seen)
		if err != nil {
			return "", err
		}
		return c.swap(ctx, seen, server, name, old, value)
	})
}

// swap writes a register. server is the value for serverHeader.
func (c *connection) swap(ctx context.Context, seen *history, server, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if !seen.sequenceSuffices(name, old) {
		now, _, err := c.last(ctx, name)
		if err != nil {
			return "", err
		}
		if now.Version != old {
			return "", regstore.ErrRefused
		}
	}
	m := &nats.Msg{Subject: c.writes + name, Data: value}
	if value == nil {
		m.Header = nats.Header{operation: {removed}}
	} else if name == regstore.Book && server != "" {
		m.Header = nats.Header{serverHeader: {server}}
	}
	sequence, err := c.publish(ctx, name, m, number(old))
	if errors.Is(err, regstore.ErrRefused) && old == "" {
		// The subject may still hold a delete marker. If so, retry with the marker's sequence number.
		now, last, failed := c.last(ctx, name)
		if failed != nil || now.Version != "" || last == 0 {
			return "", cmp.Or(failed, err)
		}
		sequence, err = c.publish(ctx, name, m, last)
	}
	if err != nil {
		return "", err
	}
	if value != nil {
		version := versionOf(sequence, value)
		seen.note(name, version)
		return version, nil
	}
	c.purge(ctx, name, sequence)
	return "", nil
}

func (c *connection) publish(ctx context.Context, name string, m *nats.Msg, last uint64) (sequence uint64, err error) {
	var ack *jetstream.PubAck
	err = c.refusals.ask(ctx, c.subject+name, func(ctx context.Context) (err error) {
		ack, err = c.client.PublishMsg(ctx, m, jetstream.WithExpectLastSequencePerSubject(last), jetstream.WithRetryAttempts(0))
		return err
	})
	if code := codeOf(err); code == jetstream.JSErrCodeStreamWrongLastSequence || code == codeWrongSequence {
		return 0, regstore.ErrRefused
	}
	if err != nil {
		return 0, fail(err)
	}
	return ack.Sequence, nil
}

// Limit implements regstore.Registers.
func (r *registers) Limit() int {
	c, _ := r.link.Current()
	return c.limit
}

// Close implements regstore.Registers.
func (r *registers) Close() error {
	r.names.Close() // close it first, because the client holds its lock during a DNS lookup
	r.Stop()
	r.link.Close()
	r.settings.Close()
	return nil
}
