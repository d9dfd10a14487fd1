package mysqlstore

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/go-sql-driver/mysql"
)

// A server blocks a client's address, for all programs, after max_connect_errors logins in a row were broken off. The default is 100.
// While a server stalls, its kernel queues the logins, and the server counts them all afterwards. Fewer logins would delay the recovery
// at a silent address, which looks the same. So the pace stays, and two measures keep the count low:
//
//   - An unfinished login ends with a TCP reset, also if the process dies. The server then cannot learn the address of the queued
//     connection. The store can reset only its own sockets, and a proxy may turn the reset into an orderly close.
//   - Some logins go on after the pool has given them up. Each of them that succeeds sets the count to zero.

// resetUnfinished makes the connection of one login with conf close with a reset, until the caller calls finished. Without a DialFunc it
// does nothing, because a new one would hide a dialer that the program has registered.
func resetUnfinished(conf *mysql.Config) (finished func()) {
	var socket *net.TCPConn
	linger := func(seconds int) {
		if socket != nil {
			_ = socket.SetLinger(seconds) // the login works without it
		}
	}
	if dial := conf.DialFunc; dial != nil {
		conf.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(ctx, network, address)
			socket, _ = conn.(*net.TCPConn)
			linger(0)
			return conn, err
		}
	}
	return func() { linger(-1) }
}

const (
	keepEvery   = 8  // one of so many logins is kept
	mostKept    = 16 // at a time; with the logins between them and 100 more, they fill a default back_log
	longestKept = 30 * time.Minute
)

// keeper is a connector that keeps some logins going after their callers have left.
//
//	event                       a kept login
//	it succeeds                 goes to its caller, or logs out if the caller has left
//	a later login succeeds      ends if its caller has left, because the server's queue has passed it
//	longestKept passes; Close   ends
type keeper struct {
	driver.Connector
	running sync.WaitGroup // goroutines start under mu

	mu     sync.Mutex
	number int // of the latest login
	passed int // the highest number that has succeeded
	kept   map[int]keptLogin
	closed bool
}

type keptLogin struct {
	caller context.Context
	cancel context.CancelFunc
}

// openHost returns the DB for one host. Closing it leaves c open.
func openHost(c driver.Connector) *sql.DB {
	// Members log in at the same pace, so each begins to count elsewhere.
	return sql.OpenDB(&keeper{Connector: c, number: rand.N(keepEvery), kept: map[int]keptLogin{}})
}

type loginResult struct {
	conn driver.Conn
	err  error
}

// Connect implements driver.Connector.
func (k *keeper) Connect(ctx context.Context) (driver.Conn, error) {
	k.mu.Lock()
	k.number++
	n := k.number
	if n%keepEvery != 0 || len(k.kept) == mostKept || k.closed {
		k.mu.Unlock()
		return k.login(ctx, n)
	}
	done := k.startKept(ctx, n)
	k.mu.Unlock()
	select {
	case result := <-done:
		return result.conn, result.err
	case <-ctx.Done():
		k.endPassed(0)
		return nil, ctx.Err()
	}
}

// startKept is called under mu.
func (k *keeper) startKept(caller context.Context, n int) <-chan loginResult {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(caller), longestKept)
	k.kept[n] = keptLogin{caller, cancel}
	done := make(chan loginResult)
	k.running.Go(func() {
		defer cancel()
		conn, err := k.login(ctx, n)
		select {
		case done <- loginResult{conn, err}:
		case <-caller.Done():
			if err == nil {
				_ = conn.Close() // nobody has used it
			}
		}
		k.mu.Lock()
		defer k.mu.Unlock()
		delete(k.kept, n)
	})
	return done
}

func (k *keeper) login(ctx context.Context, n int) (driver.Conn, error) {
	conn, err := k.Connector.Connect(ctx)
	if err == nil {
		k.endPassed(n)
	}
	return conn, err
}

// endPassed takes the number of a successful login, or 0. It ends the kept logins that have become useless.
func (k *keeper) endPassed(succeeded int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.passed = max(k.passed, succeeded)
	for n, l := range k.kept {
		if k.closed || n < k.passed && l.caller.Err() != nil {
			l.cancel()
		}
	}
}

// Close is called by the DB.
func (k *keeper) Close() error {
	k.mu.Lock()
	k.closed = true
	k.mu.Unlock()
	k.endPassed(0)
	k.running.Wait()
	return nil
}
