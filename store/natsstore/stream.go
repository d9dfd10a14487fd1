package natsstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/store"
)

// streamBytes is the max_bytes of a new stream, if the account requires that limit. It fits the store's state, in-flight copies of it, and
// the leases.
const streamBytes = 8 * maxValue

// open finds the stream, or creates it. The argument before is the connection that c replaces, or nil. Each request has its own timeout.
func (c *connection) open(ctx context.Context, before *connection) (err error) {
	if c.opts.Domain == "" {
		c.client, err = jetstream.New(c.Conn)
	} else {
		c.client, err = jetstream.NewWithDomain(c.Conn, c.opts.Domain)
	}
	if err != nil {
		return fail(err)
	}
	stream, err := c.find(ctx)
	missing := errors.Is(err, jetstream.ErrStreamNotFound)
	if errors.Is(err, nats.ErrNoResponders) {
		return c.explainNoResponders(ctx)
	}
	if err != nil && !missing {
		return fail(err)
	}
	c.refusals.open()
	c.limit, err = c.largestValue(stream)
	if err != nil {
		return err
	}
	if before == nil && !c.opts.ReadOnly {
		if err := c.checkLeaf(ctx); err != nil {
			return err
		}
		if err := c.checkRights(ctx); err != nil {
			return err
		}
	}
	switch {
	case missing && c.opts.ReadOnly:
		return nil
	case missing && before != nil:
		stream, err = c.create(ctx, before.conf)
	case missing:
		stream, err = c.createFirst(ctx)
	}
	if err != nil {
		return fail(err)
	}
	c.conf = stream.CachedInfo().Config
	c.verdict = judgeStream(stream.CachedInfo())
	return c.adopt(stream)
}

// checkLeaf refuses a leaf node with its own JetStream domain, unless the user has chosen a domain. Otherwise one URL, such as
// nats://localhost, would name a separate store on each leaf node. Only a leaf node outside a cluster shows what it is: it reports its own
// name as the cluster's.
func (c *connection) checkLeaf(ctx context.Context) error {
	if name := c.ConnectedClusterName(); c.opts.Domain != "" || name == "" || name != c.ConnectedServerName() {
		return nil
	}
	domain := "DOMAIN"
	err := c.refusals.ask(ctx, "API.INFO", func(ctx context.Context) error {
		info, err := c.client.AccountInfo(ctx)
		if err == nil {
			domain = info.Domain
		}
		return err
	})
	switch {
	case errors.Is(err, nats.ErrPermissionViolation):
		domain += " with the leaf node's domain (if it has none, allow the user to publish to $JS.API.INFO)"
	case err != nil || domain == "":
		return fail(err)
	}
	return fmt.Errorf("%w: nats: the server is a leaf node, so members on other nodes would elect their own leaders: "+
		"give all members the hub's domain with domain=NAME, or keep this store with domain=%s", store.ErrInvalid, domain)
}

// adopt checks that stream is safe for elections, and saves it as the connection's stream.
func (c *connection) adopt(stream jetstream.Stream) error {
	if flaw := flawOf(stream.CachedInfo().Config, c.subject); flaw != "" {
		return fmt.Errorf("%w: nats: the stream %s %s: choose another name, and let Tenure create the stream", store.ErrInvalid, c.name, flaw)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.found = stream
	return nil
}

// stream returns the connection's JetStream stream. If a read-only store was opened before the stream existed, the lookup is repeated.
func (c *connection) stream(ctx context.Context) (stream jetstream.Stream, err error) {
	c.mu.Lock()
	stream = c.found
	c.mu.Unlock()
	if stream != nil {
		return stream, nil
	}
	if stream, err = c.find(ctx); err != nil {
		return nil, err
	}
	return stream, c.adopt(stream)
}

func (c *connection) find(ctx context.Context) (stream jetstream.Stream, err error) {
	err = c.refusals.ask(ctx, "STREAM.INFO."+c.name, func(ctx context.Context) (err error) {
		stream, err = c.client.Stream(ctx, c.name)
		return err
	})
	return stream, err
}

func (c *connection) create(ctx context.Context, conf jetstream.StreamConfig) (stream jetstream.Stream, err error) {
	err = c.refusals.ask(ctx, "STREAM.CREATE."+c.name, func(ctx context.Context) (err error) {
		stream, err = c.client.CreateStream(ctx, conf)
		return err
	})
	if codeOf(err) != 0 { // another member may have created it first, which can show up as a quota error
		if stream, err := c.find(ctx); err == nil {
			return stream, nil
		}
	}
	return stream, err
}

// createFirst creates a new stream, and adjusts the configuration whenever the server rejects it. Trial and error is the only way to learn
// what the account allows and whether JetStream is clustered: a standalone leaf node still reports a cluster name, and says nothing about
// its hub.
func (c *connection) createFirst(ctx context.Context) (jetstream.Stream, error) {
	conf := jetstream.StreamConfig{
		Name: c.name, Subjects: []string{c.subject + ">"}, Description: "elections of Tenure",
		MaxMsgsPerSubject: 1, AllowRollup: true, DenyDelete: true, Replicas: cmp.Or(c.opts.Replicas, 3),
	}
	if c.opts.Replicas == 0 && c.opts.Domain == "" && c.ConnectedClusterName() == "" {
		conf.Replicas = 1
	}
	for {
		stream, err := c.create(ctx, conf)
		switch code := codeOf(err); {
		case (code == codeNotClustered || code == codeNoTier) && c.opts.Replicas == 0 && conf.Replicas > 1:
			conf.Replicas = 1
		case code == codeMaxBytesRequired && conf.MaxBytes == 0:
			conf.MaxBytes, conf.Discard = streamBytes, jetstream.DiscardNew // a full stream must reject writes, not drop the state
		default:
			return stream, err
		}
	}
}

// jetStreamReporter is implemented by versions of nats.Conn that can report whether their server has JetStream.
type jetStreamReporter interface{ ConnectedServerJetStream() (bool, int) }

// explainNoResponders returns an error that explains why a JetStream request had no responders.
func (c *connection) explainNoResponders(ctx context.Context) error {
	if c.opts.Domain != "" { // a wrong domain name is indistinguishable from an unreachable hub
		return fmt.Errorf("%w: nats: JetStream is not responding in the domain %q: check the name, and the leaf node's connection",
			store.ErrUnavailable, c.opts.Domain)
	}
	const enable = "start the server with -js, or, on a leaf node, specify the hub's domain with domain=NAME"
	causes := "the server is stopping, or JetStream is not enabled for the user's account"
	if client, ok := any(c.Conn).(jetStreamReporter); !ok {
		causes += "; otherwise " + enable
	} else if enabled, _ := client.ConnectedServerJetStream(); !enabled && c.IsConnected() {
		return fmt.Errorf("%w: nats: JetStream is not enabled: %s", store.ErrUnsupported, enable)
	}
	err := c.refusals.ask(ctx, "API.INFO", func(ctx context.Context) error {
		_, err := c.client.AccountInfo(ctx)
		return err
	})
	if codeOf(err) == jetstream.JSErrCodeJetStreamNotEnabledForAccount {
		return fail(err)
	}
	return fmt.Errorf("%w: nats: JetStream is not responding: %s", store.ErrUnavailable, causes)
}
