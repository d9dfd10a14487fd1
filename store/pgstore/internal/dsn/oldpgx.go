package dsn

import (
	"errors"
	"net/url"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/store/internal/newer"
)

// This file evens out the versions of pgx, so that a program can keep the one that it has.

// ParsesAsLibpq is true since pgx 5.11, which also has this field.
var ParsesAsLibpq = newer.Has(&pgconn.Config{}, "MaxProtocolMessageBodyLen")

// urlParts matches the scheme, the login, the hosts with the database, and the parameters.
var urlParts = regexp.MustCompile(`(?s)^(postgres(?:ql)?://)([^@/]*@)?([^?]*)\??(.*)$`)

// parsePool is pgxpool.ParseConfig. An older pgx reads URLs with net/url, which takes the first of two values, and drops parameters
// that it cannot decode: either could lose an sslmode. So it gets the URL in a form that has only one meaning.
func parsePool(address string) (*pgxpool.Config, error) {
	parts := urlParts.FindStringSubmatch(address)
	switch {
	case ParsesAsLibpq:
		return pgxpool.ParseConfig(address)
	case parts == nil && strings.TrimSpace(libpqSetting.ReplaceAllString(address, "")) != "":
		return nil, errors.New(listAdvice) // it would send the second word of a password as a name, which the server quotes
	case parts == nil:
		return pgxpool.ParseConfig(address)
	}
	if _, err := url.PathUnescape(address); err != nil { // it may quote a piece of the password
		return nil, errors.New(`the URL has a "%" that begins no escape: write it as %25`)
	}
	params := url.Values{}
	for param := range strings.FieldsFuncSeq(parts[4], func(r rune) bool { return r == '&' }) {
		if !strings.Contains(param, "=") {
			return nil, errors.New("a parameter of the URL has no value: write it as NAME=VALUE")
		}
		params.Set(splitParam(param))
	}
	return pgxpool.ParseConfig(parts[1] + strings.NewReplacer("#", "%23", "?", "%3F").Replace(parts[2]+parts[3]) + "?" + params.Encode())
}
