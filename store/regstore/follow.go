package regstore

import (
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// follow starts the goroutine that keeps the cached state of the store up to date, unless it is already running. Watches depend on that
// goroutine, and so does the discovery of new leases.
func (s *Store) follow() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.following && s.ctx.Err() == nil {
		s.following = true
		s.doubts++ // the server may have been restored since the last read
		s.running.Go(s.followBook)
	}
}

const (
	failPause    = 50 * time.Millisecond // initial backoff after a failure
	longestPause = 2 * time.Second       // maximum backoff
)

func (s *Store) followBook() {
	pauses := retry.Backoff{Min: failPause, Max: longestPause}
	for s.ctx.Err() == nil {
		err := s.next()
		if err == nil {
			pauses.Reset()
			continue
		}
		s.distrustCache()
		wait, _ := retry.Busy(err)
		if retry.Sleep(s.ctx, max(pauses.Next(), wait)) {
			_, _ = s.load(s.ctx) // a restored server may reuse versions, so reload; on error, the cache stays suspect
		}
	}
}

// next waits until the store's state is newer than the cached one, and caches it.
func (s *Store) next() error {
	at, _ := s.latest()
	n, ok := s.registers.(Notifier)
	if !ok {
		if err := s.registers.Changed(s.ctx, Book, at.version); err != nil {
			return err
		}
		_, err := s.load(s.ctx)
		return err
	}
	value, version, err := n.Next(s.ctx, Book, at.version)
	if err != nil {
		return err
	}
	b, err := decode(value)
	if err == nil {
		s.cache(b, version, at)
	}
	return err
}
