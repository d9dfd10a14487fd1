package dsn

import (
	"net/url"
	"regexp"
	"strings"

	"github.com/tenure-go/tenure/store/internal/urlparams"
)

// URL parameters that belong to Tenure. All others belong to libpq.
const (
	SchemaParam        = "schema"
	SynchronousParam   = "synchronous"
	OneConnectionParam = "one_connection"
)

// SpellURL turns the URL of any dialect into one with the scheme postgres and absolute paths.
func SpellURL(url string) (_ string, err error) {
	scheme, rest, _ := strings.Cut(url, ":")
	if strings.HasPrefix(url, "prisma") {
		return "", errPrismaProxy
	}
	if after, ok := strings.CutPrefix(url, jdbcScheme+":"); ok {
		if rest, err = fromJDBC(after); err != nil {
			return "", err
		}
	}
	head, query := CutQuery(rest)
	if strings.Contains(scheme, "+") { // SQLAlchemy writes a space as "+"
		query = strings.ReplaceAll(query, "+", "%20")
	}
	return "postgres:" + head + absolutePostgres(query), nil
}

// CutQuery cuts a URL without its scheme before the "?" of its parameters. A password may contain a "?", too.
func CutQuery(rest string) (head, query string) {
	if parts := libpqURL.FindStringSubmatch("postgres:" + rest); parts != nil {
		query = parts[1]
	}
	return strings.TrimSuffix(rest, query), query
}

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
