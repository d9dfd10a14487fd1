//go:build unix

package test

import (
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// An election moves from SQLite to etcd, to PostgreSQL, to MySQL, to S3 and back. The members take turns, and each
// token is higher than the one before.
func TestElectionsMoveBetweenStores(t *testing.T) {
	t.Parallel()
	_, hosts := startEtcd(t, etcdtest.Options{})
	srv := pgtest.New(t)
	mysql, s3 := storeenv.Shared(t, storeenv.MySQL), storeenv.Shared(t, storeenv.S3)

	w := newWorld(t)
	args := append([]string{"n", "--ttl", "1h"}, forever...)
	old := w.lead("a", args...)
	from, last := w.store, old.token()
	for _, to := range []string{"etcd://" + hosts + "/jobs", srv.URL("postgres"), mysql.URL, s3.URL, w.store} {
		command := []string{"move", "--from", from, "--to", to, "--yes"}
		interrupted := w.start(command...)
		interrupted.stdout.await(interrupted, "n waits for a member")
		interrupted.signal(syscall.SIGINT)
		interrupted.expect(1).expectSays("run the command again")
		moving := w.start(command...)
		moving.stdout.await(moving, "n waits for a member")
		next := w.start(append([]string{"run", "--id", "b", "--store", to}, args...)...)
		next.stdout.await(next, "works")
		moving.expect(0)
		if token := next.token(); token <= last {
			t.Errorf("token %d in %s comes after %d", token, to, last)
		} else {
			last = token
		}
		old.signal(syscall.SIGTERM)
		old.expect(128 + 15)
		from, old = to, next
	}
	old.signal(syscall.SIGTERM)
	old.expect(128 + 15)
}
