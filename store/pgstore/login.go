package pgstore

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/redial"
)

// login opens the first connection. Its error says whether waiting can help.
func (s *Store) login(ctx context.Context) error {
	bounded, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_, release, err := s.pools.acquire(bounded)
	if err == nil {
		release()
		return nil
	}
	if errors.Is(err, errNotPrimary) && ctx.Err() == nil {
		return standbyError{s.fail(ctx, err)}
	}
	return s.fail(ctx, err)
}

// standbyError marks a first login that has found a standby and no primary. It does not wrap pgx's error, which holds the password.
type standbyError struct{ error }

func (e standbyError) Unwrap() error { return e.error }

// failLogin is the part of fail for logins, the first one and all later ones.
func (s *Store) failLogin(err error) error {
	if harm, ok := errors.AsType[harmError](err); ok { // an outage, because the publisher may come back, and the store breaks no rule
		return fmt.Errorf("%w: postgres: %w", store.ErrUnavailable, harm)
	}
	remedy, kind := explainLogin(err)
	login, _ := errors.AsType[*pgconn.ConnectError](err)
	switch {
	case !s.tables.opened.Load():
	case hasCode(err, noDatabase): // a restore drops the database, and makes it again
		kind = store.ErrUnavailable
	case severalHosts(login.Config) && !sameOnAllHosts(err): // the next login searches, and gets an error for each host
		kind = store.ErrUnavailable
	case errors.Is(kind, store.ErrInvalid), errors.Is(kind, store.ErrUnsupported): // the settings have worked, so the server may be changed back
		kind = redial.LastingError{Err: store.ErrUnavailable}
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && len(ofEachHost(err)) == 1 {
		return serverError(kind, e, remedy)
	}
	return fmt.Errorf("%w: postgres: %s%s", kind, withoutSecrets(err), remedy)
}

// sameOnAllHosts reports whether a refusal comes from the catalog, which standbys copy. pgx tries no further host then.
func sameOnAllHosts(err error) bool { return hasCode(err, wrongPassword, noDatabase, noRight) }

// ofEachHost splits an error of search.
func ofEachHost(err error) []error {
	if each, ok := err.(interface{ Unwrap() []error }); ok {
		return each.Unwrap()
	}
	return []error{err}
}

// explainLogin is explain for a failed login. It is an outage while one host is down, which may come back and work.
func explainLogin(err error) (remedy string, kind error) {
	down := false
	for _, err := range ofEachHost(err) {
		switch hostRemedy, hostKind := explainHost(err); {
		case sameOnAllHosts(err):
			return hostRemedy, hostKind
		case !errors.Is(hostKind, store.ErrUnavailable):
			remedy, kind = hostRemedy, hostKind
		case !strings.Contains(err.Error(), "read only connection"): // a standby does not excuse the refusal of its primary
			remedy, down = cmp.Or(remedy, hostRemedy), true
		}
	}
	if down || kind == nil {
		kind = store.ErrUnavailable
	}
	return remedy, kind
}

// explainHost is explainLogin for one host.
func explainHost(err error) (remedy string, kind error) {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return explain(e, DefaultSchema) // a login uses no tables
	}
	e, ok := errors.AsType[*pgconn.ConnectError](err)
	if !ok {
		return "", store.ErrUnavailable
	}
	says := func(text string) bool { return strings.Contains(e.Error(), text) } // pgx has no values for these errors
	switch {
	case says("channel binding required"):
		return "; channel_binding=require needs TLS and a password with SCRAM", store.ErrDenied
	case says("require_auth check failed"), says("sslcertmode check failed"):
		return "; make pg_hba.conf and the URL ask for the same kind of login", store.ErrDenied
	case says("no GSSAPI provider"):
		return "; let pg_hba.conf accept a password or a client certificate", store.ErrUnsupported
	case says("server protocol version too low"):
		return "; remove min_protocol_version", store.ErrUnsupported
	case allowsPlainText(e.Config): // so TLS is not the reason
	case has[*tls.CertificateVerificationError](e), has[x509.UnknownAuthorityError](e), has[x509.CertificateInvalidError](e):
		return "; the server's certificate must be valid, have the URL's host name, and come from an authority in cacert=FILE", store.ErrDenied
	case says("server refused TLS"):
		return "; set ssl=on in the server, or change sslmode", store.ErrUnsupported
	case has[*net.OpError](e) && says("remote error: tls:") && !says("tls: internal error"):
		return "; check the client certificate (cert=FILE and certkey=FILE) and the versions of TLS", store.ErrDenied
	}
	return "", store.ErrUnavailable
}

func has[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
