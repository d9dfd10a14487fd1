package natsstore

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/store/internal/redial"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/regstore"
)

// A stream can come back without its last writes while no process remembers them. A new member would then lead concurrently with a leader
// whose election was lost. So before its first write on a connection, a handle looks for two signs in the message that holds the book (the
// store's state), and treats either as a failover:
//
//   - The message is older than its stream, so the stream was restored from a backup.
//   - The stream has one replica, and its server has restarted since the message was written. By default NATS syncs only every two minutes,
//     and it tells clients neither that setting nor why it restarted. A server gets a new ID at each start, so each book carries that ID.
//     Only a client of that very server can see it.
//
// The write that records the failover replaces the message, and so removes the sign in the same step.
const (
	// serverHeader is the header with the ID of the server that stored a book.
	serverHeader = "Tenure-Server"
	// idLength is how many characters of the ID are kept. The header must fit into the envelope.
	idLength = 16
	// clockSkew is how much older than its stream a book may seem. In a cluster, the two times come from different servers.
	clockSkew = time.Second
	// syncInterval is the default of the server's sync_interval.
	syncInterval = 2 * time.Minute
)

// inspection is the result of looking for lost writes.
type inspection struct {
	server string    // the value for serverHeader; empty if restarts cannot or need not be noticed
	lost   bool      // the stream may have lost writes since the book was written
	since  time.Time // see revisions.PromotedError
}

// inspect looks for the signs of lost writes. Its two reads run concurrently, because they count against the timeout of the first write.
func (c *connection) inspect(ctx context.Context, seen *history) (found inspection, err error) {
	var stream jetstream.Stream
	var unfound error
	var finding sync.WaitGroup
	finding.Go(func() { stream, unfound = c.find(ctx) })
	book, err := c.message(ctx, seen, regstore.Book)
	finding.Wait()
	if err != nil {
		return found, err
	}
	if errors.Is(unfound, jetstream.ErrStreamNotFound) { // reading the book has just created the stream again
		stream, unfound = c.find(ctx)
	}
	if unfound != nil {
		return found, fail(unfound)
	}
	info := stream.CachedInfo()
	if id := c.ConnectedServerId(); c.holdsOnlyReplica(info) && !c.opts.AcceptDataLoss {
		found.server = id[max(len(id)-idLength, 0):]
	}
	if book == nil {
		return found, nil
	}
	if info.Created.Sub(book.Time) > clockSkew {
		found.lost, found.since = true, info.Created
	} else if before := book.Header.Get(serverHeader); before != "" && found.server != "" {
		found.lost, found.since = before != found.server, lostBefore(info.State.LastTime, time.Now())
	}
	return found, nil
}

// lostBefore dates a restart that is noticed now, given the last write that has survived it. NATS does not say when it started, and the
// present will not do: a job that only a nightly command runs would lose a night to each restart. A crash loses at most syncInterval of
// writes, so the result is too early only if the store was idle for a while before those.
func lostBefore(lastWrite, now time.Time) time.Time {
	if latest := lastWrite.Add(2 * syncInterval); latest.Before(now) {
		return latest
	}
	return now
}

// holdsOnlyReplica reports whether the client is connected to the one server that stores the stream.
func (c *connection) holdsOnlyReplica(info *jetstream.StreamInfo) bool {
	in := info.Cluster
	return info.Config.Replicas == 1 && in != nil && in.Leader == c.ConnectedServerName() && in.Name == c.ConnectedClusterName()
}

// checkLoss returns the value for serverHeader, or a *revisions.PromotedError if the stream may have lost writes.
func (r *registers) checkLoss(ctx context.Context, c *connection, seen *history) (server string, err error) {
	if server := seen.server.Load(); server != nil {
		return *server, nil
	}
	found, err := c.inspect(ctx, seen)
	if err != nil {
		return "", err
	}
	if found.lost {
		return "", &revisions.PromotedError{SwapBook: r.recordLoss, Since: found.since}
	}
	seen.server.Store(&found.server)
	return found.server, nil
}

// recordLoss writes the book that records a failover. It refuses if another handle was faster, because each record restarts the wait.
func (r *registers) recordLoss(ctx context.Context, old string, book []byte) error {
	_, err := redial.Do(ctx, r.link, func(ctx context.Context, c *connection) (regstore.Version, error) {
		seen, err := c.ready(ctx)
		if err != nil {
			return "", err
		}
		found, err := c.inspect(ctx, seen)
		if err != nil {
			return "", err
		}
		if !found.lost {
			return "", regstore.ErrRefused
		}
		version, err := c.swap(ctx, seen, found.server, regstore.Book, regstore.Version(old), book)
		if err == nil {
			seen.server.Store(&found.server)
		}
		return version, err
	})
	return err
}
