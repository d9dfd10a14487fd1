//go:build unix

package rotations

import (
	"context"
	"fmt"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
)

func startRedis(t *testing.T, certs *testenv.Certs) redistest.Secure {
	return testenv.Own(t, func(ctx context.Context) (redistest.Secure, error) { return redistest.StartSecure(ctx, certs) })
}

// redisUsers keeps the same users on a primary and its sentinels.
func redisUsers(t *testing.T, certs *testenv.Certs, url func(login) string, primary redistest.Secure, sentinels ...redistest.Secure) server {
	do := func(s redistest.Secure, commands ...string) {
		_, err := s.Do(t.Context(), commands...)
		testenv.Check(t, err)
	}
	everywhere := func(command string) {
		do(primary, command)
		for _, s := range sentinels {
			do(s, command, "SENTINEL FLUSHCONFIG")
		}
	}
	return server{
		create:    func(l login) { everywhere("ACL SETUSER " + l.user + " on ~* &* +@all >" + l.secret) },
		remove:    func(l login) { everywhere("ACL DELUSER " + l.user) },
		revoke:    func(l login) { do(primary, "ACL SETUSER "+l.user+" -eval -evalsha") },
		setSecret: func(_, l login) { everywhere("ACL SETUSER " + l.user + " resetpass >" + l.secret) },
		reload: func() {
			do(primary, "CONFIG SET tls-cert-file "+certs.Server, "CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub") // it reads all files again
			for _, s := range sentinels {
				restart(t, s)
			}
		},
		client:   func(_ string, l login) settings { return settings{url(l), []string{"REDISCLI_AUTH=" + l.secret}} },
		badLogin: "WRONGPASS", noRight: "NOPERM",
	}
}

// redis takes the parameter that names the store.
func redis(parameter string) func(*testing.T, *testenv.Certs) server {
	return func(t *testing.T, certs *testenv.Certs) server {
		primary := startRedis(t, certs)
		return redisUsers(t, certs, func(l login) string {
			return fmt.Sprintf("rediss://%s@%s/?%s=%s&accept=data-loss&", l.user, testenv.Address(primary.TLSPort), parameter, l.store)
		}, primary)
	}
}

func sentinel(t *testing.T, certs *testenv.Certs) server {
	primary := startRedis(t, certs)
	watcher := testenv.Own(t, func(ctx context.Context) (redistest.Secure, error) { return primary.WatchSecure(ctx, certs) })
	return redisUsers(t, certs, func(l login) string {
		return fmt.Sprintf("rediss://%s@%s/?name=%s&accept=data-loss&master_name=main&username=%[1]s&", l.user, testenv.Address(watcher.TLSPort), l.store)
	}, primary, watcher)
}
