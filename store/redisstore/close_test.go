//go:build unix

package redisstore

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
)

// lateConn announces each read, and delays it.
type lateConn struct {
	net.Conn
	reads chan<- struct{}
}

func (c lateConn) Read(b []byte) (int, error) {
	c.reads <- struct{}{}
	time.Sleep(5 * time.Millisecond) // the answer is on its way
	return c.Conn.Read(b)
}

// The test is not parallel, because closePatience is short.
func TestCloseWaitsForAnAnswerOnItsWay(t *testing.T) {
	conf, err := redis.ParseURL(address(t))
	testenv.Check(t, err)
	reads := make(chan struct{}, 1000)
	conf.Dialer = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return lateConn{conn, reads}, err
	}
	testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
		m, err := dial(t.Context(), *conf, new(network))
		testenv.Check(t, err)
		for len(reads) > 0 {
			<-reads
		}
		answer := make(chan error, 1)
		go func() { answer <- m.Ping(t.Context()).Err() }()
		<-reads
		testenv.Check(t, m.Close())
		if err := <-answer; err != nil {
			return testenv.Latef("no answer within %v: %v", closePatience, err)
		}
		return nil
	}))
}
