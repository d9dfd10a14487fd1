package natsstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store/internal/redial"
	"github.com/tenure-go/tenure/store/regstore"
)

// follow creates a consumer, and uses it to keep the local copy of the store's state (the book) up to date.
//
// It returns when the client loses its connection, or r.link replaces the connection. The consumer can't be reused after that: the server
// may come back with older data and reuse sequence numbers, which the consumer would skip.
func (r *registers) follow(open context.Context) error {
	c, current := r.link.Current()
	life, end := context.WithCancel(open)
	defer context.AfterFunc(current, end)()
	lost := c.StatusChanged(nats.RECONNECTING)
	var waiting sync.WaitGroup
	waiting.Go(func() {
		select {
		case <-lost:
			end()
		case <-life.Done():
		}
	})
	waiting.Go(func() { r.ping(life) })
	defer c.RemoveStatusListener(lost)
	defer waiting.Wait()
	defer end()
	name := rand.Text()
	err := r.receive(life, c, name)
	if noConsumer(err) {
		retry.Sleep(life, refusedPause)
	} else if !errors.Is(err, jetstream.ErrStreamNotFound) {
		c.deleteConsumer(name, open.Err() != nil)
	}
	return err
}

// refusedPause is the delay before asking again for a consumer that the server refused. It is long because the server logs each refusal.
const refusedPause = 5 * time.Second

// pingPause is the interval between pings while the store follows changes.
const pingPause = 2 * time.Second

// ping pings the server periodically, so that r.link detects a dead connection even if the store is only waiting for changes.
func (r *registers) ping(life context.Context) {
	for retry.Sleep(life, pingPause); life.Err() == nil; retry.Sleep(life, pingPause) {
		ctx, cancel := context.WithTimeout(life, requestTime)
		_, _ = redial.Do(ctx, r.link, func(ctx context.Context, c *connection) (any, error) { // r.link handles failures
			if err := c.FlushWithContext(ctx); err != nil {
				return nil, fail(err)
			}
			return nil, nil
		})
		cancel()
	}
}

func (r *registers) receive(life context.Context, c *connection, consumerName string) error {
	ctx, cancel := context.WithTimeout(life, requestTime)
	defer cancel()
	seen, err := c.ready(ctx)
	if err != nil {
		return err
	}
	consumer, at, err := c.consume(ctx, consumerName)
	r.admission.note(err)
	if err != nil {
		return err
	}
	batch := cmp.Or(consumer.CachedInfo().Config.MaxRequestBatch, jetstream.DefaultMaxMessages)
	messages, err := consumer.Messages(jetstream.PullMaxMessages(min(batch, jetstream.DefaultMaxMessages)),
		jetstream.PullHeartbeat(requestTime), jetstream.WithMessagesErrOnMissingHeartbeat(true))
	if err != nil {
		return err
	}
	defer context.AfterFunc(life, messages.Stop)()
	defer messages.Stop()
	all := map[string]regstore.State{}
	begun := consumer.CachedInfo().NumPending == 0
	if begun {
		r.Begin(at, maps.Clone(all))
	}
	for next := uint64(1); ; next++ {
		m, err := messages.Next()
		if err != nil {
			return err
		}
		about, err := m.Metadata()
		if err != nil {
			return err
		}
		if about.Sequence.Consumer != next {
			return errors.New("a message was lost")
		}
		if !strings.HasPrefix(m.Subject(), c.subject) {
			return errors.New("received a message from another stream")
		}
		name, now := m.Subject()[len(c.subject):], stateOf(about.Sequence.Stream, m.Headers(), m.Data())
		if name == regstore.Book { // NATS 2.9 also delivers the other subjects
			seen.note(name, now.Version)
			all[name] = now
		}
		if begun {
			r.Set(about.Sequence.Stream, name, now)
			continue
		}
		at = max(at, about.Sequence.Stream)
		begun = about.NumPending == 0
		if begun {
			r.Begin(at, maps.Clone(all))
		}
	}
}
