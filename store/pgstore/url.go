package pgstore

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
	"github.com/tenure-go/tenure/store/storeurl"
)

// Driver returns the driver for URLs such as postgres://USER@HOST/DATABASE?schema=NAME; see package [storeurl]. It also takes
// the URLs of SQLAlchemy, Django, Rails and JDBC.
func Driver() storeurl.Driver {
	return storeurl.Driver{Schemes: dsn.Schemes(), Form: "postgres://USER@HOST/DATABASE", Spell: dsn.SpellURL, Open: openURL}
}

// OpenURL opens a store from the same URL and environment variables as the tenure command. It returns the same errors as [storeurl.Open].
func OpenURL(ctx context.Context, url string) (*Store, error) {
	st, err := storeurl.Open(ctx, url, Driver())
	opened, _ := st.(*Store) // nil if err is not nil
	return opened, err
}

func openURL(ctx context.Context, url string, how storeurl.Options) (store.Store, error) {
	_, rest, _ := strings.Cut(url, ":")
	libpq, opts, err := splitPostgres(rest)
	if err != nil {
		return nil, err
	}
	opts.ReadOnly, opts.OneConnection = how.ReadOnly, opts.OneConnection || how.Frugal
	opts.oneIdle = how.OneIdle
	st, err := Open(ctx, libpq, opts)
	if err != nil {
		return nil, err
	}
	return st, nil
}

// splitPostgres separates Tenure's own parameters from a URL.
func splitPostgres(rest string) (libpq string, opts Options, err error) {
	if !strings.HasPrefix(rest, "//") {
		return "", opts, errors.New("want postgres://USER@HOST/DATABASE")
	}
	head, query := dsn.CutQuery(rest)
	if first, _, _ := strings.Cut(rest, "?"); first != head && ownParam.MatchString(head) {
		// The first parameters contain an "@", so libpq reads them as part of the user name. Tenure's own parameters count there
		// anyway. Ignoring schema= would select another store.
		head, query = first, rest[len(first):]
	}
	var others []string
	for param := range strings.SplitSeq(strings.TrimPrefix(query, "?"), "&") {
		name, value, _ := strings.Cut(param, "=")
		value, err := url.QueryUnescape(value)
		switch {
		case name == dsn.SchemaParam && err == nil && value != "":
			opts.Schema = value
		case name == dsn.SynchronousParam && value == "on":
			opts.Synchronous = true
		case name == dsn.SynchronousParam && value == "off":
			opts.Synchronous, opts.noHint = false, true
		case name == dsn.OneConnectionParam && (value == "on" || value == "off"):
			opts.OneConnection = value == "on"
		case name == dsn.OneConnectionParam:
			return "", opts, fmt.Errorf("invalid parameter %s: want on or off", name)
		case name == dsn.SchemaParam || name == dsn.SynchronousParam:
			return "", opts, fmt.Errorf("invalid parameter %s: want %s=NAME or %s=on", name, dsn.SchemaParam, dsn.SynchronousParam)
		case param != "":
			others = append(others, param)
		}
	}
	libpq = "postgres:" + head
	if len(others) > 0 {
		libpq += "?" + strings.Join(others, "&")
	}
	return libpq, opts, nil
}

var ownParam = regexp.MustCompile(`[?&](?:` + dsn.SchemaParam + `|` + dsn.SynchronousParam + `)=`)
