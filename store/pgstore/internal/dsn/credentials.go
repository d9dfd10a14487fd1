package dsn

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"reflect"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Rereading returns a BeforeConnect hook that rereads the user, the password and the certificates for each connection, as libpq does. It
// keeps the original ones if a file cannot be read, or if the settings now refer to a different database.
func Rereading(url string) func(context.Context, *pgx.ConnConfig) error {
	return func(_ context.Context, conf *pgx.ConnConfig) error {
		if now := reread(url, conf); now != nil {
			conf.User, conf.Password = now.User, cmp.Or(now.Password, conf.Password)
			TakeServers(&conf.Config, &now.Config)
		}
		return nil
	}
}

// reread parses url again. It returns nil if that fails, or if the result refers to a different database than conf.
func reread(url string, conf *pgx.ConnConfig) *pgx.ConnConfig {
	if address, err := forLibpq(url); err != nil || NamesPipe(address) {
		return nil
	}
	if parsed, err := Parse(url); err == nil && sameDatabase(conf, parsed.ConnConfig) {
		return parsed.ConnConfig
	}
	return nil
}

// NamedParams returns the runtime parameters in conf's connection string, without any that were set later. It returns nil if that string
// cannot be parsed again, or refers to a different database than conf.
func NamedParams(conf *pgx.ConnConfig) map[string]string {
	if parsed := reread(conf.ConnString(), conf); parsed != nil {
		return parsed.RuntimeParams
	}
	return nil
}

// Following is like Rereading, for settings that a program has parsed and may have modified. The returned function refreshes only the user
// and password, the client certificate and the CA certificates. It skips any of these that the program has changed, so the program's own
// TLS checks are preserved. Following keeps its argument, so pass a copy.
func Following(start *pgx.ConnConfig) func(*pgx.ConnConfig) {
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
		if IdentityOf(&conf.Config) == IdentityOf(&parsed.Config) {
			conf.User, conf.Password = now.User, cmp.Or(now.Password, conf.Password)
		}
		before, after := Servers(&parsed.Config), Servers(&now.Config)
		for i, s := range Servers(&conf.Config) {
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
	sameName := cmp.Or(a.Database, a.User) == cmp.Or(b.Database, b.User) // the database name defaults to the user name
	return sameName && slices.EqualFunc(Servers(&a.Config), Servers(&b.Config), func(a, b *pgconn.FallbackConfig) bool {
		return a.Host == b.Host && a.Port == b.Port && sameChecks(a.TLSConfig, b.TLSConfig)
	})
}

// sameChecks reports whether two TLS configurations verify the server in the same way. That prevents a downgrade: if ~/.postgresql/root.crt
// is briefly missing, pgx verifies nothing.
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

// AllowsPlainText reports whether pgx may connect over TCP without TLS.
func AllowsPlainText(conf *pgconn.Config) bool {
	return slices.ContainsFunc(Servers(conf), func(s *pgconn.FallbackConfig) bool { return s.TLSConfig == nil && !isSocket(s) })
}

// Servers returns the servers that pgx tries, in their order.
func Servers(conf *pgconn.Config) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: conf.Host, Port: conf.Port, TLSConfig: conf.TLSConfig}}, conf.Fallbacks...)
}

// SetServers replaces the servers that pgx tries.
func SetServers(conf *pgconn.Config, all []*pgconn.FallbackConfig) {
	conf.Host, conf.Port, conf.TLSConfig, conf.Fallbacks = all[0].Host, all[0].Port, all[0].TLSConfig, all[1:]
}

// TakeServers gives conf the servers of from, with their TLS settings. Since pgx 5.14, a client certificate belongs to an unexported field of
// the configuration that was parsed. So the result is a copy of from, with the other exported fields of conf.
func TakeServers(conf, from *pgconn.Config) {
	merged := *from
	for field, value := range reflect.ValueOf(conf).Elem().Fields() {
		if field.IsExported() {
			reflect.ValueOf(&merged).Elem().FieldByIndex(field.Index).Set(value)
		}
	}
	SetServers(&merged, Servers(from))
	*conf = merged
}

// Identity holds the credentials for a login.
type Identity struct{ User, Password string }

// IdentityOf returns the identity in the settings of a login.
func IdentityOf(conf *pgconn.Config) Identity { return Identity{conf.User, conf.Password} }
