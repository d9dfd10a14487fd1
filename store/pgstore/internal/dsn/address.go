package dsn

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/store/internal/urlparams"
)

// An address of libpq is a URL, or a list of settings such as "host=a dbname='my db'".
var (
	// libpqURL captures the parameters with the "?". Package url refuses some lists of hosts, and takes
	// "+" for a space.
	libpqURL    = regexp.MustCompile(`(?s)^postgres(?:ql)?://(?:[^@/]*@)?[^?]*(\?.*)?$`)
	urlWithHost = regexp.MustCompile(`^postgres(?:ql)?://(?:[^@/]*@)?[^@/?:,][^@/]*(?:[/?]|$)`)
	// anyURL also matches URLs that pgx would take for a list of settings, and send to a server as the name of one.
	anyURL = regexp.MustCompile(`^[^=]*:`)
	// libpqSetting captures a name, and its value with or without quotes.
	libpqSetting = regexp.MustCompile(`(?s)([^=[:space:]]+)[[:space:]]*=[[:space:]]*(?:'((?:\\.|[^\\'])*)'|((?:\\.|[^\\[:space:]])*)\\?)`)
	libpqEscape  = regexp.MustCompile(`(?s)\\(.)`)
)

// forLibpq replaces the parameters for TLS that all stores have by those of libpq. As in the other stores, they turn on TLS and
// the check of the server, unless sslmode chooses another check.
func forLibpq(address string) (string, error) {
	if anyURL.MatchString(address) && !libpqURL.MatchString(address) {
		return "", errors.New("a URL must begin with postgres:// or postgresql://; pgstore.OpenURL also takes capitals and quotes")
	}
	if atInHost.MatchString(address) {
		return "", errors.New(EscapeAdvice)
	}
	params, secured := paramsOf(address), false
	if host := params["host"]; strings.Count(host, ":") == 1 && !strings.ContainsAny(host, `/\@`) { // as SQLAlchemy has it; no such name resolves
		return "", errors.New("the parameter host takes no port: write postgres://USER@HOST:PORT,HOST:PORT/DATABASE")
	}
	for _, names := range [][2]string{{urlparams.CACert, "sslrootcert"}, {urlparams.Cert, "sslcert"}, {urlparams.CertKey, "sslkey"}} {
		common, own := names[0], names[1]
		switch {
		case params[common] == "":
			continue
		case params[own] != "":
			return "", fmt.Errorf("%s and %s mean the same: give only one", common, own)
		}
		address, secured = WithParam(address, own, params[common]), true
	}
	switch mode := params["sslmode"]; {
	case secured && mode == "":
		address = WithParam(address, "sslmode", "verify-full")
	case secured && (mode == "disable" || mode == "allow" || mode == "prefer"):
		return "", fmt.Errorf("cacert, cert and certkey need TLS, but sslmode=%s does not require it: remove sslmode", mode)
	}
	return withSSLMode(address)
}

// paramsOf returns the named parameters of an address. It leaves syntax errors to pgx.
func paramsOf(address string) map[string]string {
	params := map[string]string{}
	parts := libpqURL.FindStringSubmatch(address)
	if parts == nil {
		for _, s := range libpqSetting.FindAllStringSubmatch(address, -1) {
			params[s[1]] = libpqEscape.ReplaceAllString(s[2]+s[3], "$1")
		}
		return params
	}
	for param := range strings.SplitSeq(strings.TrimPrefix(parts[1], "?"), "&") {
		name, value := splitParam(param)
		params[name] = value
	}
	return params
}

// WithParam sets a parameter of an address. It leaves no other value of that name, and adds no space at the end: older versions of
// pgx take the first value in a URL, and refuse that space.
func WithParam(address, name, value string) string {
	parts := libpqURL.FindStringSubmatch(address)
	if parts == nil {
		own := name + "='" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(value) + "'"
		if address == "" {
			return own
		}
		// It goes first: after "password=" it would become the password.
		return own + " " + libpqSetting.ReplaceAllStringFunc(address, func(setting string) string {
			if libpqSetting.FindStringSubmatch(setting)[1] == name {
				return own
			}
			return setting
		})
	}
	params := slices.DeleteFunc(strings.Split(strings.TrimPrefix(parts[1], "?"), "&"), func(param string) bool {
		other, _ := splitParam(param)
		return param == "" || other == name
	})
	params = append(params, name+"="+strings.ReplaceAll(url.QueryEscape(value), "+", "%20"))
	return strings.TrimSuffix(address, parts[1]) + "?" + strings.Join(params, "&")
}

// splitParam decodes one parameter of a URL.
func splitParam(param string) (name, value string) {
	name, value, _ = strings.Cut(param, "=")
	name, _ = url.PathUnescape(strings.Trim(name, " "))
	value, _ = url.PathUnescape(strings.Trim(value, " "))
	return name, value
}
