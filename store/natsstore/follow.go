package natsstore

import (
	"context"
	"errors"
	"maps"
	"strings"
	"sync"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/store/regstore"
)

// follow first receives the last message of each register, and then the changes.
//
// It ends when the client loses its connection. The server may come back with older files, and give out the same numbers again.
// The consumer would then wait for the numbers after its last one.
func (r *registers) follow(life context.Context) error {
	life, end := context.WithCancel(life)
	lost := r.conn.StatusChanged(nats.RECONNECTING)
	var waiting sync.WaitGroup
	waiting.Go(func() {
		select {
		case <-lost:
			end()
		case <-life.Done():
		}
	})
	defer r.conn.RemoveStatusListener(lost)
	defer waiting.Wait()
	defer end()
	return r.receive(life)
}

func (r *registers) receive(life context.Context) error {
	ctx, cancel := context.WithTimeout(life, requestTime)
	defer cancel()
	info, err := r.stream.Info(ctx)
	if err != nil {
		return err
	}
	consumer, err := r.stream.OrderedConsumer(ctx, jetstream.OrderedConsumerConfig{DeliverPolicy: jetstream.DeliverLastPerSubjectPolicy})
	if err != nil {
		return err
	}
	messages, err := consumer.Messages()
	if err != nil {
		return err
	}
	defer context.AfterFunc(life, messages.Stop)()
	defer messages.Stop()
	all, at := map[string]regstore.State{}, info.State.LastSeq
	begun := consumer.CachedInfo().NumPending == 0
	if begun {
		r.Begin(at, maps.Clone(all))
	}
	for {
		m, err := messages.Next()
		if err != nil {
			return err
		}
		about, err := m.Metadata()
		if err != nil {
			return err
		}
		name, ours := strings.CutPrefix(m.Subject(), r.subject)
		if !ours {
			return errors.New("a message of another stream")
		}
		now := stateOf(about.Sequence.Stream, m.Headers(), m.Data())
		if strings.HasPrefix(name, noticePrefix) {
			var marker uint64
			name, marker = readNotice(m.Data())
			if now = all[name]; number(now.Version) < marker { // otherwise it was made again
				now = regstore.State{}
			}
		}
		if all[name] = now; now.Version == "" {
			delete(all, name)
		}
		if begun {
			r.Set(about.Sequence.Stream, name, now)
			continue
		}
		at = max(at, about.Sequence.Stream)
		if begun = about.NumPending == 0; begun {
			r.Begin(at, maps.Clone(all))
		}
	}
}
