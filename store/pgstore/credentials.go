package pgstore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// rereading returns a hook that reads the user, the password and the certificates again for each connection, as
// libpq does. It keeps those of the start if a file cannot be read, or if the settings now mean another database.
func rereading(url string) func(context.Context, *pgx.ConnConfig) error {
	return func(_ context.Context, conf *pgx.ConnConfig) error {
		if now := reread(url, conf); now != nil {
			conf.User, conf.Password = now.User, cmp.Or(now.Password, conf.Password)
			conf.TLSConfig, conf.Fallbacks = now.TLSConfig, now.Fallbacks
		}
		return nil
	}
}

// reread parses url again. It returns nil if that fails, or if the result means another database than conf.
func reread(url string, conf *pgx.ConnConfig) *pgx.ConnConfig {
	if address, err := forLibpq(url); err != nil || filesOf(address).anyPipe() {
		return nil
	}
	if parsed, err := parseConfig(url); err == nil && sameDatabase(conf, parsed.ConnConfig) {
		return parsed.ConnConfig
	}
	return nil
}

// following is rereading for settings that a program has parsed, and may have changed since. Its result renews only the identity,
// the client certificate and the authorities, and each only if start has it from the address. So the program's own checks stay.
// It takes a copy of start.
func following(start *pgx.ConnConfig) func(*pgx.ConnConfig) {
	url := start.ConnString()
	parsed := reread(url, start)
	if parsed == nil {
		return func(*pgx.ConnConfig) {}
	}
	return func(conf *pgx.ConnConfig) {
		now := reread(url, start)
		if now == nil {
			return
		}
		if identityOf(&conf.Config) == identityOf(&parsed.Config) {
			conf.User, conf.Password = now.User, cmp.Or(now.Password, conf.Password)
		}
		before, after := servers(&parsed.Config), servers(&now.Config)
		for i, s := range servers(&conf.Config) {
			if s.TLSConfig == nil {
				continue
			}
			if sameCertificates(s.TLSConfig, before[i].TLSConfig) {
				s.TLSConfig.Certificates = after[i].TLSConfig.Certificates
			}
			if s.TLSConfig.RootCAs.Equal(before[i].TLSConfig.RootCAs) {
				s.TLSConfig.RootCAs = after[i].TLSConfig.RootCAs
			}
		}
	}
}

func sameCertificates(a, b *tls.Config) bool {
	return slices.EqualFunc(a.Certificates, b.Certificates, func(a, b tls.Certificate) bool {
		return slices.EqualFunc(a.Certificate, b.Certificate, bytes.Equal)
	})
}

// sameDatabase reports whether two configurations log in to the same servers, and trust them in the same way.
func sameDatabase(a, b *pgx.ConnConfig) bool {
	sameName := cmp.Or(a.Database, a.User) == cmp.Or(b.Database, b.User) // the default is the name of the user
	return sameName && slices.EqualFunc(servers(&a.Config), servers(&b.Config), func(a, b *pgconn.FallbackConfig) bool {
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

func isSocket(s *pgconn.FallbackConfig) bool {
	network, _ := pgconn.NetworkAddress(s.Host, s.Port)
	return network == "unix"
}

// allowsPlainText reports whether pgx may connect over TCP without TLS.
func allowsPlainText(conf *pgconn.Config) bool {
	return slices.ContainsFunc(servers(conf), func(s *pgconn.FallbackConfig) bool { return s.TLSConfig == nil && !isSocket(s) })
}

// servers returns the servers that pgx tries, in their order.
func servers(conf *pgconn.Config) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: conf.Host, Port: conf.Port, TLSConfig: conf.TLSConfig}}, conf.Fallbacks...)
}
