package bench

import (
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// idleBudgets has the most requests that one of three idle members may send in a minute, with the default options.
var idleBudgets = map[storeenv.Kind]float64{
	storeenv.SQLite:    65,
	storeenv.Etcd:      118,
	storeenv.Postgres:  80,
	storeenv.RedisFull: 90,
	storeenv.Redis:     155,
	storeenv.NATS:      190,
	storeenv.Consul:    145,
	storeenv.Kube:      70,
	storeenv.MySQL:     660,
	storeenv.S3:        275,
}

func TestIdleMembersKeepTheirBudgets(t *testing.T) {
	testenv.Slow(t)
	b := &bench{plan: full}
	var all []func()
	for _, kind := range kinds {
		all = append(all, func() {
			t.Run(string(kind), func(t *testing.T) {
				got, most := b.idle(t, kind, 3, b.joinTenure).requests, idleBudgets[kind]
				t.Logf("%s: %.0f requests a minute, of %.0f", titles[kind], got, most)
				if got > most {
					t.Errorf("%s: an idle member sends %.0f requests a minute, want at most %.0f", titles[kind], got, most)
				}
			})
		})
	}
	runAll(true, all...)
}
