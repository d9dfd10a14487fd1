package pgstore

import (
	"cmp"
	"context"
	"crypto/tls"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// rereading returns a hook that reads the password and the certificates again for each connection, as
// libpq does. It keeps those of the start if a file cannot be read, or if the settings now mean another database.
func rereading(url string) func(context.Context, *pgx.ConnConfig) error {
	return func(_ context.Context, conf *pgx.ConnConfig) error {
		if filesOf(url).anyPipe() {
			return nil
		}
		if parsed, err := parseConfig(url); err == nil && sameDatabase(conf, parsed.ConnConfig) {
			now := parsed.ConnConfig
			conf.Password, conf.TLSConfig, conf.Fallbacks = cmp.Or(now.Password, conf.Password), now.TLSConfig, now.Fallbacks
		}
		return nil
	}
}

// sameDatabase reports whether two configurations log in to the same servers, and trust them in the same way.
func sameDatabase(a, b *pgx.ConnConfig) bool {
	return a.User == b.User && a.Database == b.Database && slices.EqualFunc(servers(&a.Config), servers(&b.Config), func(a, b *pgconn.FallbackConfig) bool {
		return a.Host == b.Host && a.Port == b.Port && sameChecks(a.TLSConfig, b.TLSConfig)
	})
}

// sameChecks prevents a downgrade: if ~/.postgresql/root.crt is away for a moment, pgx verifies nothing.
func sameChecks(a, b *tls.Config) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.InsecureSkipVerify == b.InsecureSkipVerify && (a.RootCAs == nil) == (b.RootCAs == nil)
}

// servers returns the servers that pgx tries, in their order.
func servers(conf *pgconn.Config) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: conf.Host, Port: conf.Port, TLSConfig: conf.TLSConfig}}, conf.Fallbacks...)
}
