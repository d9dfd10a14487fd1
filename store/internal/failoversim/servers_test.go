package failoversim

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/regstore"
)

const (
	latency = 4 * time.Millisecond // the longest time for a reply
	forever = time.Hour            // longer than any schedule
)

var (
	errUnconfirmed = errors.New("no replica has confirmed the write")
	errReconnected = errors.New("the connection broke")
)

type register struct {
	value   []byte
	version regstore.Version
}

type server struct {
	registers map[string]register
	promoted  bool // another server has written last
}

func (s *server) clone() *server { return &server{maps.Clone(s.registers), s.promoted} }

// network has the servers. Its mutex also guards them and all links.
type network struct {
	mu       sync.Mutex
	rand     *rand.Rand
	primary  *server // acknowledges writes; all other servers only apply and show them
	newest   *server // the last one that was promoted
	writes   int
	volatile bool          // see revisions.Server
	news     chan struct{} // closed and replaced when a book or a link changes
	// trap sees each write before it is applied, under the mutex. It is removed when it returns true.
	trap func(l *link, name string) bool
}

func (n *network) change(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
	n.notify()
}

func (n *network) notify() {
	close(n.news)
	n.news = make(chan struct{})
}

// snapshot returns a copy of the primary.
func (n *network) snapshot() *server {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.primary.clone()
}

// connect returns a link to the primary.
func (n *network) connect() *link {
	n.mu.Lock()
	defer n.mu.Unlock()
	return &link{net: n, server: n.primary}
}

// link is the connection of one handle. It implements regstore.Registers.
type link struct {
	net       *network
	server    *server
	cutUntil  time.Time // requests hang until then
	noReads   bool
	loseReply bool // of the next write
}

func (l *link) cut(d time.Duration) { l.net.change(func() { l.cutUntil = time.Now().Add(d) }) }

// await returns when the link works and ready, which runs under the mutex, returns true.
func (l *link) await(ctx context.Context, ready func() bool) error {
	for ctx.Err() == nil {
		l.net.mu.Lock()
		left, news := time.Until(l.cutUntil), l.net.news
		done := left <= 0 && ready()
		l.net.mu.Unlock()
		if done {
			return nil
		}
		var healed <-chan time.Time
		if left > 0 {
			healed = time.After(left)
		}
		select {
		case <-news:
		case <-healed:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// call runs serve on the link's server.
func (l *link) call(ctx context.Context, serve func(*server) error) (err error) {
	var way time.Duration
	if stopped := l.await(ctx, func() bool {
		err, way = serve(l.server), time.Duration(1+l.net.rand.Int64N(int64(latency)))
		return true
	}); stopped != nil {
		return stopped
	}
	if errors.Is(err, errUnconfirmed) {
		way = time.Second // the wait for replicas
	}
	if !retry.Sleep(ctx, way) {
		return ctx.Err()
	}
	return err
}

func (l *link) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	var r register
	err := l.call(ctx, func(s *server) error {
		if l.noReads {
			return errReconnected
		}
		r = s.registers[name]
		return nil
	})
	return r.value, r.version, err
}

func (l *link) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (version regstore.Version, err error) {
	err = l.call(ctx, func(s *server) error {
		if s.promoted {
			return &revisions.PromotedError{SwapBook: l.swapBook}
		}
		err := l.write(name, old, value)
		version = s.registers[name].version
		return err
	})
	return version, err
}

func (l *link) swapBook(ctx context.Context, old string, book []byte) error {
	return l.call(ctx, func(s *server) error {
		if !s.promoted {
			return regstore.ErrRefused
		}
		return l.write(regstore.Book, regstore.Version(old), book)
	})
}

func (l *link) write(name string, old regstore.Version, value []byte) error {
	n, s := l.net, l.server
	if s.registers[name].version != old {
		return regstore.ErrRefused
	}
	if n.trap != nil && n.trap(l, name) {
		n.trap = nil
	}
	n.writes++
	s.registers[name], s.promoted = register{value, regstore.Version(strconv.Itoa(n.writes))}, false
	if value == nil {
		delete(s.registers, name)
	}
	if name == regstore.Book {
		n.notify()
	}
	if s != n.primary || l.loseReply {
		l.loseReply = false
		return errUnconfirmed
	}
	return nil
}

func (l *link) Changed(ctx context.Context, name string, version regstore.Version) error {
	var first, last *server
	err := l.await(ctx, func() bool {
		if last = l.server; first == nil {
			first = last
		}
		return last != first || last.registers[name].version != version
	})
	if last != first {
		return errReconnected
	}
	return err
}

func (l *link) Server() revisions.Server {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	return revisions.Server{Volatile: l.net.volatile}
}

func (*link) Limit() int   { return 0 }
func (*link) Close() error { return nil }
