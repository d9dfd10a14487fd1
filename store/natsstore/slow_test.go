package natsstore

import (
	"testing"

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
