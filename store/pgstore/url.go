package pgstore

import (
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
)

// libpqURL matches a URL of libpq, and captures its parameters with the "?". Package url refuses some
// lists of hosts, and takes "+" for a space.
var libpqURL = regexp.MustCompile(`(?s)^postgres(?:ql)?://(?:[^@/]*@)?[^?]*(\?.*)?$`)

// tlsFiles are the names of certificate files. An empty name is unknown.
type tlsFiles struct{ authorities, cert, key string }

// tlsFilesOf returns the files that a URL or the environment names. pgx does not tell which files it
// reads, so those of a service, of a list of settings, and in ~/.postgresql stay unknown.
func tlsFilesOf(address string) tlsFiles {
	parts := libpqURL.FindStringSubmatch(address)
	if parts == nil {
		return tlsFiles{}
	}
	params := map[string]string{}
	for param := range strings.SplitSeq(strings.TrimPrefix(parts[1], "?"), "&") {
		name, value, _ := strings.Cut(param, "=")
		name, _ = url.PathUnescape(strings.Trim(name, " ")) // pgx reports invalid escapes
		params[name], _ = url.PathUnescape(strings.Trim(value, " "))
	}
	service := params["service"]+os.Getenv("PGSERVICE") != "" // its settings override the environment
	file := func(param, variable string) string {
		name, given := params[param]
		if !given && !service {
			name = os.Getenv(variable)
		}
		if name == "system" { // the authorities of the operating system
			return ""
		}
		return name
	}
	return tlsFiles{file("sslrootcert", "PGSSLROOTCERT"), file("sslcert", "PGSSLCERT"), file("sslkey", "PGSSLKEY")}
}

// anyPipe reports whether a second read of a file could block.
func (f tlsFiles) anyPipe() bool {
	return slices.ContainsFunc([]string{f.authorities, f.cert, f.key}, func(name string) bool {
		info, err := os.Stat(name)
		return err == nil && !info.Mode().IsRegular()
	})
}

// withParam appends a parameter to a URL that matches libpqURL. It overrides an earlier one of that name.
func withParam(address, name, value string) string {
	switch query := libpqURL.FindStringSubmatch(address)[1]; {
	case query == "":
		address += "?"
	case query != "?" && !strings.HasSuffix(query, "&"):
		address += "&"
	}
	return address + name + "=" + strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
}
