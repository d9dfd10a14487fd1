package regstore

import "context"

// read is load, but shares its request with the other calls that wait.
func (s *Store) read(ctx context.Context) (cached, error) {
	c := &call{ctx: ctx}
	if err := s.reads.do(c); err != nil {
		return cached{}, err
	}
	return c.read, nil
}

// serveReads serves a batch of the queue of reads.
func (s *Store) serveReads(b *batch) {
	b.refill()
	at, err := s.reread(b)
	for _, c := range b.calls {
		c.read = at
	}
	b.finish(err)
}

// load returns the present book. It asks only for the version if the registers allow that, and the cached book is not in doubt.
func (s *Store) load(ctx context.Context) (cached, error) {
	s.mu.Lock()
	before, doubts := s.cached, s.doubts
	var known Version
	if s.following && s.settled == doubts { // only a handle that follows notices a reconnect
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

// readBook reads the book. The value may be missing if the version is known.
func (s *Store) readBook(ctx context.Context, known Version) ([]byte, Version, error) {
	ctx, done := s.bound(ctx)
	defer done()
	if r, ok := s.registers.(Refresher); ok {
		return r.Refresh(ctx, Book, known)
	}
	return s.registers.Load(ctx, Book)
}

// doubt makes the next load read the whole book. Each failure and each refusal does so: the server may have been restored, and
// may give out the same versions again.
func (s *Store) doubt() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.doubts++
}
