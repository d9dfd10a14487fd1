package natsstore

import (
	"context"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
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
	read := func(ctx context.Context) error { _, _, err := r.Load(ctx, "k"); return err }
	testenv.Check(t, operatetest.OutlastsStall(t.Context(), gateway, read, 1200*time.Millisecond, 1200*time.Millisecond, 1200*time.Millisecond))
}
