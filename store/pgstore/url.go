package pgstore

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/urlparams"
	"github.com/tenure-go/tenure/store/storeurl"
)

// URL parameters that belong to Tenure. All others belong to libpq.
const (
	schemaParam        = "schema"
	synchronousParam   = "synchronous"
	oneConnectionParam = "one_connection"
)

// Driver returns the driver for URLs such as postgres://USER@HOST/DATABASE?schema=NAME; see package [storeurl]. It also takes
// the URLs of SQLAlchemy, Django, Rails and JDBC.
func Driver() storeurl.Driver {
	return storeurl.Driver{Schemes: schemes(), Form: "postgres://USER@HOST/DATABASE", Spell: spellURL, Open: openURL}
}

// OpenURL opens a store by the URL that the command tenure takes, with the same environment variables. It returns the errors of
// [storeurl.Open].
func OpenURL(ctx context.Context, url string) (*Store, error) {
	st, err := storeurl.Open(ctx, url, Driver())
	opened, _ := st.(*Store) // nil with an error
	return opened, err
}

func spellURL(url string) (_ string, err error) {
	scheme, rest, _ := strings.Cut(url, ":")
	if strings.HasPrefix(url, "prisma") {
		return "", errPrismaProxy
	}
	if after, ok := strings.CutPrefix(url, jdbcScheme+":"); ok {
		if rest, err = fromJDBC(after); err != nil {
			return "", err
		}
	}
	head, query := cutQuery(rest)
	if strings.Contains(scheme, "+") { // SQLAlchemy writes a space as "+"
		query = strings.ReplaceAll(query, "+", "%20")
	}
	return "postgres:" + head + absolutePostgres(query), nil
}

// cutQuery cuts a URL without its scheme before the "?" of its parameters. A password may contain a "?", too.
func cutQuery(rest string) (head, query string) {
	if parts := libpqURL.FindStringSubmatch("postgres:" + rest); parts != nil {
		query = parts[1]
	}
	return strings.TrimSuffix(rest, query), query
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
	head, query := cutQuery(rest)
	if first, _, _ := strings.Cut(rest, "?"); first != head && ownParam.MatchString(head) {
		// libpq ends the user at the "@" of a parameter. Earlier releases found their own parameters there, and the store must not move.
		head, query = first, rest[len(first):]
	}
	var others []string
	for param := range strings.SplitSeq(strings.TrimPrefix(query, "?"), "&") {
		name, value, _ := strings.Cut(param, "=")
		value, err := url.QueryUnescape(value)
		switch {
		case name == schemaParam && err == nil && value != "":
			opts.Schema = value
		case name == synchronousParam && value == "on":
			opts.Synchronous = true
		case name == synchronousParam && value == "off":
			opts.Synchronous, opts.noHint = false, true
		case name == oneConnectionParam && (value == "on" || value == "off"):
			opts.OneConnection = value == "on"
		case name == oneConnectionParam:
			return "", opts, fmt.Errorf("invalid parameter %s: want on or off", name)
		case name == schemaParam || name == synchronousParam:
			return "", opts, fmt.Errorf("invalid parameter %s: want %s=NAME or %s=on", name, schemaParam, synchronousParam)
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

var ownParam = regexp.MustCompile(`[?&](?:` + schemaParam + `|` + synchronousParam + `)=`)

// postgresFile matches the parameters that name files.
var postgresFile = regexp.MustCompile(`([?&](?:cacert|cert|certkey|sslcert|sslkey|sslrootcert|passfile|servicefile)=)([^&]+)`)

// absolutePostgres makes the file names in a URL absolute, so that they work in any working
// directory.
func absolutePostgres(rest string) string {
	return postgresFile.ReplaceAllStringFunc(rest, func(param string) string {
		name, value, _ := strings.Cut(param, "=")
		path, err := url.PathUnescape(value) // to libpq, "+" is no space
		if err != nil || path == "system" {  // the certificate authorities of the system
			return param
		}
		return name + "=" + strings.ReplaceAll(url.QueryEscape(urlparams.Absolute(path)), "+", "%20")
	})
}
