package stores

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore"
)

// URL parameters that belong to Tenure. All others belong to libpq.
const (
	schemaParam      = "schema"
	synchronousParam = "synchronous"
)

// openPostgres opens a PostgreSQL store; rest is the part of the URL after "postgres:".
func openPostgres(ctx context.Context, rest string, how Access) (store.Store, error) {
	libpq, opts, err := splitPostgres(rest)
	if err != nil {
		return nil, err
	}
	opts.ReadOnly = how == ToRead
	st, err := pgstore.Open(ctx, libpq, opts)
	if err != nil {
		return nil, err
	}
	return st, nil
}

// splitPostgres separates Tenure's own parameters from a URL.
func splitPostgres(rest string) (libpq string, opts pgstore.Options, err error) {
	if !strings.HasPrefix(rest, "//") {
		return "", opts, errors.New("want postgres://USER@HOST/DATABASE")
	}
	head, query, _ := strings.Cut(rest, "?")
	var others []string
	for param := range strings.SplitSeq(query, "&") {
		name, value, _ := strings.Cut(param, "=")
		value, err := url.QueryUnescape(value)
		switch {
		case name == schemaParam && err == nil && value != "":
			opts.Schema = value
		case name == synchronousParam && value == "on":
			opts.Synchronous = true
		case name == schemaParam || name == synchronousParam:
			return "", opts, fmt.Errorf("invalid parameter %q: want %s=NAME or %s=on", param, schemaParam, synchronousParam)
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

// postgresFile matches the parameters that name files.
var postgresFile = regexp.MustCompile(`([?&](?:sslcert|sslkey|sslrootcert|passfile|servicefile)=)([^&]+)`)

// absolutePostgres makes the file names in a URL absolute, so that they work in any working
// directory.
func absolutePostgres(rest string) string {
	return postgresFile.ReplaceAllStringFunc(rest, func(param string) string {
		name, value, _ := strings.Cut(param, "=")
		path, err := url.PathUnescape(value) // to libpq, "+" is no space
		if err != nil || path == "system" {  // the certificate authorities of the system
			return param
		}
		return name + "=" + strings.ReplaceAll(url.QueryEscape(AbsolutePath(path)), "+", "%20")
	})
}

// postgresPassword matches a password in the parameters of a URL.
var postgresPassword = regexp.MustCompile(`(?i)([?&][a-z_]*(?:password|token)=)[^&]*`)
