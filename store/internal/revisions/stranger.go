package revisions

import (
	"time"

	"github.com/tenure-go/tenure/store/internal/lookup"
)

// A store that is new or has lost data may really be another server, which has got the old address of ours while DNS was stale. Only DNS
// can tell, so the handle has its driver's resolver check the connections. To a handle that then returns, the true store looks like one
// more loss. That is right: the handle has given out tokens that this store never saw.

// recheckNames makes the driver leave its server if DNS has dropped that server's address.
func (s *Store) recheckNames() {
	if s.server != nil && s.server.Names != nil {
		s.server.Names.Recheck()
	}
}

// mayBeStranger reports whether k, which is about to be cached, shows a founding or a loss that is new to the handle. A handle that has
// just been opened ignores old ones. The caller holds s.mu.
func (s *Store) mayBeStranger(k known) bool {
	if s.known.Life != "" {
		return s.otherLife(k)
	}
	return time.Since(time.UnixMicro(int64(k.start()))) < lookup.RecheckTime
}
