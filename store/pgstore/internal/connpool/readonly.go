package connpool

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// While no server accepts writes, every retry of every request would log in, and each login costs the server a new process. So the store
// keeps one connection to each address that it has rejected as read-only, and checks over that connection before it dials again:
//
//	situation                                            the dial
//	---------------------------------------------------  -----------------------------------------------
//	no rejection since the last accepted login           proceeds
//	the backoff after the last rejection has passed      proceeds, because a proxy may now lead elsewhere
//	the kept connection is still read-only               fails with the error of the last rejection
//	any other answer, or none within readOnlyTimeout     proceeds
//
// So the next request still notices a promotion, a restart or a new address in DNS. The kept connection is never used for requests.

const (
	// The backoff between two logins is a quarter of the time since the first rejection, up to longestLoginPause.
	longestLoginPause = time.Second
	readOnlyTimeout   = 250 * time.Millisecond
)

// readOnlyServers holds the addresses that were rejected since the last accepted login. The zero value is ready to use.
type readOnlyServers struct {
	mu        sync.Mutex
	byAddress map[string]refusedServer
}

type refusedServer struct {
	first, last time.Time
	err         error
	kept        chan *pgconn.PgConn // holds the kept connection or nil; empty while a dial is using it
	open        context.Context     // canceling it closes the kept connection
	close       context.CancelFunc
}

// apply adds the checks described at the top of this file to the settings of one login. All kept connections are closed when open ends.
func (r *readOnlyServers) apply(open context.Context, conf *pgconn.Config, schema string) {
	if conf.ValidateConnect == nil {
		return
	}
	plain := conf.Copy()
	conf.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		err := plain.ValidateConnect(ctx, conn)
		if err == nil || pgerr.Has[*pgconn.NotPreferredError](err) {
			r.forget()
		} else if !conn.IsClosed() {
			r.note(open, fmt.Sprint(conn.Conn().RemoteAddr()), err)
		}
		return err
	}
	conf.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		r.mu.Lock()
		s := r.byAddress[address]
		r.mu.Unlock()
		pauses := s.err != nil && time.Since(s.last) < min(time.Since(s.first)/4, longestLoginPause)
		if pauses && s.isReadOnly(ctx, plain, address, schema) {
			return nil, s.err
		}
		return plain.DialFunc(ctx, network, address)
	}
}

func (r *readOnlyServers) note(open context.Context, address string, refusal error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s, known := r.byAddress[address]
	if !known {
		s = refusedServer{first: time.Now(), kept: make(chan *pgconn.PgConn, 1)}
		s.open, s.close = context.WithCancel(open)
		s.kept <- nil
	}
	s.last, s.err = time.Now(), refusal
	if r.byAddress == nil {
		r.byAddress = map[string]refusedServer{}
	}
	r.byAddress[address] = s
}

func (r *readOnlyServers) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.byAddress {
		s.close()
	}
	clear(r.byAddress)
}

// isReadOnly reports whether the server is still read-only, or a subscriber of schema. It asks over the kept connection, which it opens
// if necessary.
func (s refusedServer) isReadOnly(ctx context.Context, conf *pgconn.Config, address, schema string) bool {
	ctx, cancel := context.WithTimeout(ctx, readOnlyTimeout)
	defer cancel()
	var conn *pgconn.PgConn
	select {
	case conn = <-s.kept:
		defer func() { s.kept <- conn }()
	case <-ctx.Done():
		return false
	}
	if conn == nil || conn.IsClosed() {
		if conn = s.connect(ctx, conf, address); conn == nil {
			return false
		}
	}
	if !errors.Is(s.err, errSubscriber) {
		schema = ""
	}
	_, readOnly, err := inspect(ctx, conn, schema, "")
	return err == nil && readOnly || errors.Is(err, errSubscriber)
}

// connect logs in at one address. It returns nil on failure, and leaves it to the regular login that follows to report the error.
func (s refusedServer) connect(ctx context.Context, conf *pgconn.Config, address string) *pgconn.PgConn {
	dial := dialWhile(s.open, conf.DialFunc)
	conf = conf.Copy()
	conf.ValidateConnect, conf.AfterConnect = nil, nil
	conf.DialFunc = func(ctx context.Context, network, to string) (net.Conn, error) {
		if to != address {
			return nil, errors.New("another server")
		}
		return dial(ctx, network, to)
	}
	conn, _ := pgconn.ConnectConfig(ctx, conf)
	return conn
}

// ErrNotPrimary is wrapped by the errors that OnPrimary returns.
var ErrNotPrimary = errors.New("it is a standby, or read-only")

// OnPrimary is a ValidateConnect hook that rejects a read-only server, so that pgx tries the next host in the URL.
func OnPrimary(ctx context.Context, conn *pgconn.PgConn) error {
	err := pgconn.ValidateConnectTargetSessionAttrsReadWrite(ctx, conn)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotPrimary, err)
	}
	return nil
}
