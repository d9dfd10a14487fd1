package natsstore

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// limit is the largest value. Each change of the book is sent to all members, and a message has 1 MB by default.
const limit = 512 << 10

// requestTime limits each request: without a leader, a cluster does not answer.
const requestTime = 5 * time.Second

// operation is the header of a message that removes a register, as in a key-value bucket of NATS.
const (
	operation = "KV-Operation"
	removed   = "DEL"
)

// registers are the subjects of a stream.
type registers struct {
	conn    *nats.Conn
	client  jetstream.JetStream
	stream  jetstream.Stream
	conf    jetstream.StreamConfig // of the stream, as Open has found it
	subject string                 // before the name of a register
	*regstore.Mirror
}

var _ interface {
	regstore.Registers
	regstore.Notifier
} = (*registers)(nil)

// number returns the number of a version. The messages of a stream are numbered.
func number(v regstore.Version) uint64 {
	n, _ := strconv.ParseUint(string(v), 10, 64) // 0: the register does not exist
	return n
}

func versionOf(sequence uint64) regstore.Version {
	return regstore.Version(strconv.FormatUint(sequence, 10))
}

func stateOf(sequence uint64, header nats.Header, data []byte) regstore.State {
	if header.Get(operation) == removed {
		return regstore.State{}
	}
	return regstore.State{Version: versionOf(sequence), Value: data}
}

// Load implements regstore.Registers.
func (r *registers) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	now, _, err := r.last(ctx, name)
	return now.Value, now.Version, err
}

// last also returns the number of the last message, which may have removed the register.
func (r *registers) last(ctx context.Context, name string) (now regstore.State, sequence uint64, err error) {
	if err := r.refusal(); err != nil {
		return now, 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	m, err := r.stream.GetLastMsgForSubject(ctx, r.subject+name)
	if errors.Is(err, jetstream.ErrStreamNotFound) { // the server has lost its data
		if _, err = r.client.CreateStream(ctx, r.conf); err == nil {
			m, err = r.stream.GetLastMsgForSubject(ctx, r.subject+name)
		}
	}
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return now, 0, nil
	}
	if err != nil {
		return now, 0, fail(err)
	}
	return stateOf(m.Sequence, m.Header, m.Data), m.Sequence, nil
}

// Swap implements regstore.Registers.
func (r *registers) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if len(value) > limit {
		return "", fmt.Errorf("%w: nats: a value of %d bytes; the limit is %d", store.ErrTooLarge, len(value), limit)
	}
	m := &nats.Msg{Subject: r.subject + name, Data: value}
	if value == nil {
		m.Header = nats.Header{operation: {removed}}
	}
	sequence, err := r.publish(ctx, m, number(old))
	if errors.Is(err, regstore.ErrRefused) && old == "" {
		// The message that removed the register may still be there.
		now, last, failed := r.last(ctx, name)
		if failed != nil || now.Version != "" || last == 0 {
			return "", errors.Join(err, failed)
		}
		sequence, err = r.publish(ctx, m, last)
	}
	if err != nil {
		return "", err
	}
	if value != nil {
		return versionOf(sequence), nil
	}
	r.purge(ctx, name, sequence)
	return "", nil
}

func (r *registers) publish(ctx context.Context, m *nats.Msg, last uint64) (sequence uint64, err error) {
	if err := r.refusal(); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	ack, err := r.client.PublishMsg(ctx, m, jetstream.WithExpectLastSequencePerSubject(last), jetstream.WithRetryAttempts(0))
	if refused, ok := errors.AsType[*jetstream.APIError](err); ok &&
		(refused.ErrorCode == jetstream.JSErrCodeStreamWrongLastSequence || refused.ErrorCode == jetstream.JSErrCodeStreamWrongLastSequenceConstant) {
		return 0, regstore.ErrRefused
	}
	if err != nil {
		return 0, fail(err)
	}
	return ack.Sequence, nil
}

// Limit implements regstore.Registers.
func (r *registers) Limit() int { return limit }

// Close implements regstore.Registers.
func (r *registers) Close() error {
	r.Stop()
	r.conn.Close()
	return nil
}

// refusal returns store.ErrDenied while the client reconnects and the server refuses its login. Call it only before
// a request: one that the client has queued may still take effect.
func (r *registers) refusal() error {
	if last := r.conn.LastError(); last != nil && !r.conn.IsConnected() {
		if err := fail(last); errors.Is(err, store.ErrDenied) {
			return fmt.Errorf("%w; check the user, the password and the credentials file", err)
		}
	}
	return nil
}

// fail maps an error to those of the store contract.
func fail(err error) error {
	for _, denied := range []error{nats.ErrAuthorization, nats.ErrAuthExpired, nats.ErrAuthRevoked, nats.ErrPermissionViolation, nats.ErrAccountAuthExpired} {
		if errors.Is(err, denied) {
			return fmt.Errorf("%w: nats: %w", store.ErrDenied, err)
		}
	}
	if errors.Is(err, jetstream.ErrJetStreamNotEnabled) || errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount) {
		return fmt.Errorf("%w: nats: JetStream is not enabled: start the server with -js, or enable it for the account", store.ErrUnsupported)
	}
	return fmt.Errorf("%w: nats: %w", store.ErrUnavailable, err)
}
