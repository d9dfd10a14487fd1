//go:build unix

package redisstore

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/suites/heartbeats"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestAHeartbeatTakesOneRoundTrip(t *testing.T) {
	t.Parallel()
	writes := new(testenv.Output)
	conf := &redis.Options{Addr: server(t).Addr(), Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return recorded{conn, writes}, err
	}}
	s, err := target{server: conf}.open(t.Context(), Options{Name: rand.Text(), AcceptDataLoss: true}, mustWrite)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	testenv.Check(t, heartbeats.Check(t.Context(), s, func() int64 { return int64(strings.Count(writes.String(), "\n")) }, 1))
}

func TestOnlyAConfirmedWriteAnswersTheReadsBehindIt(t *testing.T) {
	t.Parallel()
	k := opened(t, address(t), Options{Name: "followers"}).full.raw
	script := func(outcome string) any { return []any{outcome, "1", "1", []any{}} }
	failed := errors.New("failed")
	for name, c := range map[string]struct {
		write    reply
		err      error
		answered bool
	}{
		"confirmed":         {reply{value: script(succeeded)}, nil, true},
		"unconfirmed":       {reply{value: script(succeeded), unconfirmed: failed}, nil, false},
		"to be sent again":  {reply{value: script(sendAgain)}, nil, false},
		"on a demoted host": {reply{value: script(succeeded)}, failed, false},
	} {
		read := &follower{operation: []any{"head"}}
		c.write.then = []any{script(succeeded)}
		send := func(context.Context, invocation) (reply, error) { return c.write, c.err }
		_, _ = k.carrying(send, []*follower{read})(t.Context(), invocation{})
		if answered := read.answer.Load() != nil; answered != c.answered {
			t.Errorf("%s: the read is answered: %v", name, answered)
		}
	}
}
