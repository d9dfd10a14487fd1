package tenure

import (
	"github.com/tenure-go/tenure/internal/failover"
	"github.com/tenure-go/tenure/internal/peer"
	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/store"
)

// sawWait takes the news of a listing that some commits wait. With peers, the holder passes it on to the protocol (F9).
func (s *session) sawWait(w failover.Wait) {
	switch {
	case w.Timer == store.NoLease:
	case s.holder != nil:
		s.tellHolder(peer.FailedOver{Timer: w.Timer})
	default:
		s.inbox.Put(protocol.FailedOver{Timer: w.Timer})
	}
}
