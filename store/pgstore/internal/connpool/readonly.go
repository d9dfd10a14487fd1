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

// While no server takes writes, each retry of each request would log in, and a login costs the server a process. So the store
// keeps one connection to each address that it has refused, and asks there first:
//
//	a dial finds                                         it
//	---------------------------------------------------  -----------------------------------------
//	no refusal since the last accepted login             goes on
//	that the pause after the last refusal is over        goes on: a proxy may lead elsewhere by now
//	the kept connection still read-only                  fails with the last refusal
//	any other answer, or none within readOnlyTimeout     goes on
//
// So a promotion, a restart and a new address in DNS all show at the next request. The kept connection carries no request.

const (
	// The pause between two logins is a quarter of the time since the first refusal, up to longestLoginPause.
	longestLoginPause = time.Second
	readOnlyTimeout   = 250 * time.Millisecond
)

// readOnlyServers has the refused addresses since the last accepted login. The zero value is empty.
type readOnlyServers struct {
	mu        sync.Mutex
	byAddress map[string]refusedServer
}

type refusedServer struct {
	first, last time.Time
	err         error
	kept        chan *pgconn.PgConn // holds the connection or nil, unless a dial uses it
	open        context.Context     // its end closes the connection
	close       context.CancelFunc
}

// apply adds the rules to the settings of one login. The end of open closes all connections.
func (r *readOnlyServers) apply(open context.Context, conf *pgconn.Config) {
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
		if pauses && s.isReadOnly(ctx, plain, address) {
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

// isReadOnly asks over the kept connection, and opens it if necessary.
func (s refusedServer) isReadOnly(ctx context.Context, conf *pgconn.Config, address string) bool {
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
	_, readOnly, err := inspect(ctx, conn)
	return err == nil && readOnly
}

// connect logs in at one address, and returns nil after a failure. The login that follows then reports the error.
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

// ErrNotPrimary is the error of OnPrimary.
var ErrNotPrimary = errors.New("it is a standby, or read-only")

// OnPrimary refuses a server that cannot be written to, so that the next one of the URL is tried.
func OnPrimary(ctx context.Context, conn *pgconn.PgConn) error {
	err := pgconn.ValidateConnectTargetSessionAttrsReadWrite(ctx, conn)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotPrimary, err)
	}
	return nil
}
