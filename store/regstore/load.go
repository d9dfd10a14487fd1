package regstore

import (
	"context"
	"slices"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/storectx/flight"
)

// read returns the store's current state, like Store.load, but concurrent calls share one request.
func (s *Store) read(ctx context.Context) (cached, error) {
	if flight.Board(ctx, s, nil) { // a grant has just swapped the state, which shows it as well as a read
		now, _ := s.latest()
		return now, nil
	}
	c := &call{ctx: ctx}
	if err := s.reads.do(c); err != nil {
		return cached{}, err
	}
	return c.read, nil
}

// serveReads processes one batch from the s.reads queue.
func (s *Store) serveReads(b *batch) {
	b.refill()
	// A shared request has the context values of its first call. A heartbeat must not wait for a busy server, but other callers expect to.
	// So a heartbeat goes first, and if the server is busy, the others get a request of their own.
	i := slices.IndexFunc(b.calls, (*call).isHeartbeat)
	if i > 0 {
		b.calls[0], b.calls[i] = b.calls[i], b.calls[0]
	}
	at, err := s.reread(b)
	if _, busy := retry.Busy(err); busy && i >= 0 {
		b.calls = slices.DeleteFunc(b.calls, func(c *call) bool {
			if c.isHeartbeat() {
				c.done <- err
			}
			return c.isHeartbeat()
		})
		b.stepAside()
		at, err = s.reread(b)
	}
	for _, c := range b.calls {
		c.read = at
	}
	b.finish(err)
}

func (c *call) isHeartbeat() bool { return retry.IsHeartbeat(c.ctx) }

// load returns the store's current state. If the driver implements Refresher and the cache can be trusted, load fetches the value only if
// the version has changed.
func (s *Store) load(ctx context.Context) (now cached, err error) {
	err = s.obey(ctx, Book, func() (err error) {
		now, err = s.loadOnce(ctx)
		return err
	})
	return now, err
}

func (s *Store) loadOnce(ctx context.Context) (cached, error) {
	s.mu.Lock()
	before, doubts := s.cached, s.doubts
	var known Version
	if s.following && s.settled == doubts { // without followBook running, we could miss a reconnect
		known = before.version
	}
	s.mu.Unlock()
	value, version, err := s.readBook(ctx, known)
	if err != nil {
		return cached{}, s.fail(ctx, err)
	}
	now := before
	if version != before.version || version == "" {
		b, err := decode(value)
		if err != nil {
			return cached{}, err
		}
		now = s.cache(b, version, before)
	}
	s.mu.Lock()
	s.settled = max(s.settled, doubts)
	s.mu.Unlock()
	return now, s.checkOpen(ctx)
}

// readBook reads the register that holds the store's state. The value may be omitted if its version still equals the argument known.
func (s *Store) readBook(ctx context.Context, known Version) ([]byte, Version, error) {
	ctx, done := s.bound(ctx)
	defer done()
	if r, ok := s.registers.(Refresher); ok {
		return r.Refresh(ctx, Book, known)
	}
	return s.registers.Load(ctx, Book)
}

// distrustCache makes the next load fetch the store's whole state instead of just comparing versions. It is called after every error and
// every refused swap, because the server may have been restored from a backup and may be reusing versions.
func (s *Store) distrustCache() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.doubts++
}
