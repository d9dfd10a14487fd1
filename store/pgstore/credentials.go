package pgstore

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/credentials"
)

// parseConfig is pgxpool.ParseConfig, but also reads certificate files that are not plain PEM.
func parseConfig(url string) (conf *pgxpool.Config, err error) {
	files := tlsFilesOf(url)
	authorities, badAuthorities := credentials.MendAuthorities(files.authorities)
	if authorities != nil {
		// pgx gets a file, because sslmode=require verifies the server only if sslrootcert names one.
		file, err := os.CreateTemp("", "tenure-authorities-")
		if err == nil {
			defer func() { _ = os.Remove(file.Name()) }() // it holds no secret
			_, err = file.Write(authorities)
			err = errors.Join(err, file.Close())
		}
		if err != nil {
			return nil, fmt.Errorf("cannot convert %s: %w; save it as plain PEM in ASCII", files.authorities, err)
		}
		url = withParam(url, "sslrootcert", file.Name())
	}
	cert, key, badPair := credentials.MendPair(files.cert, files.key)
	if cert != nil {
		url = withParam(withParam(url, "sslcert", ""), "sslkey", "") // the key stays in memory
	}
	// A bad file counts only if pgx fails, too: it may not need the file, or may have the key's passphrase.
	if conf, err = pgxpool.ParseConfig(url); err != nil {
		if bad := cmp.Or(badAuthorities, badPair); bad != nil {
			err = fmt.Errorf("%w; %w", err, bad)
		}
		return nil, err
	}
	if cert == nil {
		return conf, nil
	}
	pair, err := tls.X509KeyPair(cert, key)
	for _, s := range servers(conf.ConnConfig) {
		if s.TLSConfig != nil {
			s.TLSConfig.Certificates = []tls.Certificate{pair}
		}
	}
	return conf, err
}

// rereading returns a hook that reads the password and the certificates again for each connection, as
// libpq does. It keeps those of the start if a file cannot be read, or if the settings now mean another database.
func rereading(url string) func(context.Context, *pgx.ConnConfig) error {
	return func(_ context.Context, conf *pgx.ConnConfig) error {
		if tlsFilesOf(url).anyPipe() {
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
	return a.User == b.User && a.Database == b.Database && slices.EqualFunc(servers(a), servers(b), func(a, b *pgconn.FallbackConfig) bool {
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
func servers(conf *pgx.ConnConfig) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: conf.Host, Port: conf.Port, TLSConfig: conf.TLSConfig}}, conf.Fallbacks...)
}
