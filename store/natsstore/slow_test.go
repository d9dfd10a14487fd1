package natsstore

import (
	"context"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestASlowLoginGetsMoreTime(t *testing.T) {
	t.Parallel()
	gateway := testenv.ProxyTo(t, hostOf(address(t)))
	gateway.Delay(nats.DefaultTimeout * 2 / 5) // a login has three messages
	r, err := connect(t.Context(), gateway.Addr, Options{Name: "slow-login", ReadOnly: true})
	testenv.Check(t, err)
	testenv.Check(t, r.Close())
}

func TestAConnectionOutlastsAStallWhileNewOnesFail(t *testing.T) {
	t.Parallel()
	gateway := testenv.ProxyTo(t, hostOf(address(t)))
	r, err := connect(t.Context(), gateway.Addr, Options{Name: "stall", Connect: []nats.Option{nats.PingInterval(time.Second)}})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	read := func(limit time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		_, _, err := r.Load(ctx, "k")
		return err
	}
	testenv.Check(t, read(testenv.Patience))
	gateway.Retarget("")
	gateway.Cut()
	for range 3 {
		if read(1200*time.Millisecond) == nil {
			t.Fatal("an answer during the stall")
		}
	}
	gateway.Heal()
	testenv.Eventually(t, "an answer on the old connection", func() bool { return read(time.Second) == nil })
}
