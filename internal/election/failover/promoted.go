package failover

import (
	"context"
	"time"
)

// PromotedError is returned by regstore.Registers when a different server has become the primary. The registers reject every
// compare-and-swap until regstore has called SwapBook.
type PromotedError struct {
	// SwapBook replaces the book (the value that holds all elections), and atomically records the new server as the primary.
	SwapBook func(ctx context.Context, old string, book []byte) error
	// Since is a time after which no lost commit can have been made, such as the start of a restarted server. It is zero if unknown.
	Since time.Time
	// Lossless is true for a restarted server that syncs each write. It has lost nothing, so nobody waits. Revisions jump all the same,
	// because a restore of its files from a backup looks like such a restart.
	Lossless bool
}

func (*PromotedError) Error() string { return "the last write was made by a different server" }
