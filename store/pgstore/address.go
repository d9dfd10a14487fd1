package pgstore

import (
	"net/url"
	"regexp"
	"strings"
)

// An address of libpq is a URL, or a list of settings such as "host=a dbname='my db'".
var (
	// libpqURL captures the parameters with the "?". Package url refuses some lists of hosts, and takes
	// "+" for a space.
	libpqURL = regexp.MustCompile(`(?s)^postgres(?:ql)?://(?:[^@/]*@)?[^?]*(\?.*)?$`)
	// libpqSetting captures a name, and its value with or without quotes.
	libpqSetting = regexp.MustCompile(`(?s)([^=[:space:]]+)[[:space:]]*=[[:space:]]*(?:'((?:\\.|[^\\'])*)'|((?:\\.|[^\\[:space:]])*)\\?)`)
	libpqEscape  = regexp.MustCompile(`(?s)\\(.)`)
)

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
		name, value, _ := strings.Cut(param, "=")
		name, _ = url.PathUnescape(strings.Trim(name, " "))
		params[name], _ = url.PathUnescape(strings.Trim(value, " "))
	}
	return params
}

// withParam sets a parameter of an address. It overrides an earlier one of that name.
func withParam(address, name, value string) string {
	switch parts := libpqURL.FindStringSubmatch(address); {
	case parts == nil:
		others := libpqSetting.ReplaceAllStringFunc(address, func(setting string) string {
			if libpqSetting.FindStringSubmatch(setting)[1] == name {
				return ""
			}
			return setting
		})
		// It goes first: after "password=" it would become the password.
		return name + "='" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(value) + "' " + others
	case parts[1] == "":
		address += "?"
	case parts[1] != "?" && !strings.HasSuffix(parts[1], "&"):
		address += "&"
	}
	return address + name + "=" + strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
}
