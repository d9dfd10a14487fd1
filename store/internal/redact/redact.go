// Package redact hides passwords in the URLs of stores, and in the messages that quote them.
package redact

import (
	"regexp"
	"slices"
	"strings"
)

const mask = "xxxxx"

var (
	// secretParameter matches a password among the parameters of a URL.
	secretParameter = regexp.MustCompile(`(?i)([?&;][a-z_]*(?:password|token|secret[a-z_]*|client_key|server_key)=)([^&]*)`)
	// secretTLS matches the JSON of Node's clients for TLS, if it has a private key or its passphrase.
	secretTLS = regexp.MustCompile(`(?i)([?&]ssl=)((?:\{|%7B)[^&@]*(?:key|passphrase|pfx)[^&]*)`)
	// userInfo matches the user and the password of a URL in a message.
	userInfo   = regexp.MustCompile(`(://[^:/@\s]*:)[^@\s]*@`)
	natsScheme = regexp.MustCompile(`(?i)(nats|tls)://$`)
	ipv6       = regexp.MustCompile(`\[[[:xdigit:]:.]*(?:%[^:\]]*)?\]`)
	// noPort matches a URL after its "//" and without IPv6 addresses, if its first colon is in no parameter, and begins
	// neither a port nor a password that has an end.
	noPort = regexp.MustCompile(`^[^:/?]*(?:\?[^:/=]*)?:\d*[^\d,/?@][^@]*[?&;]`)
	// secretSetting matches a password in a list of settings, as psql takes it.
	secretSetting = regexp.MustCompile(`(?is)((?:^|[\s"';:\x60(])[a-z_]*(?:password|token|secret|client_key|server_key)\s*=\s*)('(?:[^'\\]|\\.?)*'?|"[^"]*"?|(?:[^\s\\]|\\.?)*)`)
)

// URL returns a URL, or a list of settings, without any password. It also works for a text that cannot be opened.
func URL(url string) string {
	redacted, _ := split(url)
	return redacted
}

// Message hides the passwords in a message that may quote URLs or settings. URL would take the colons of the message
// for the start of a password.
func Message(text string) string {
	text = userInfo.ReplaceAllString(text, "${1}"+mask+"@")
	text = secretParameter.ReplaceAllString(text, "${1}"+mask)
	text = secretTLS.ReplaceAllString(text, "${1}"+mask)
	return secretSetting.ReplaceAllString(text, "${1}"+mask)
}

// split returns a URL without its secrets, and those secrets.
func split(url string) (redacted string, secrets []string) {
	scheme, rest, ok := strings.Cut(url, "://")
	switch {
	case ok && !strings.Contains(scheme, "="):
		scheme += "://"
	case strings.HasPrefix(url, "sqlite:"):
		return url, nil
	default:
		scheme, rest = "", url // users forget the scheme or the slashes
	}
	hide := func(secret *regexp.Regexp) {
		for _, found := range secret.FindAllStringSubmatch(rest, -1) {
			secrets = append(secrets, found[2])
		}
		rest = secret.ReplaceAllString(rest, "${1}"+mask)
	}
	// A password may contain any character, even one that would end the host. So it ends at the last "@".
	whole := rest
	hide(secretParameter)
	hide(secretTLS)
	if user, password, _ := strings.Cut(whole, ":"); strings.Count(rest, "@") < strings.Count(whole, "@") && noPort.MatchString(ipv6.ReplaceAllString(whole, "")) {
		return scheme + user + ":" + mask, append(secrets, password) // the password itself looks like a parameter
	}
	if scheme == "" || !strings.Contains(rest, "@") {
		hide(secretSetting)
	}
	at := strings.LastIndexByte(rest, '@')
	user, password, found := strings.Cut(rest[:max(at, 0)], ":")
	switch {
	case at >= 0 && natsScheme.MatchString(scheme) && (!found || strings.Contains(user, "@")):
		return scheme + mask + rest[at:], append(secrets, rest[:at]) // NATS takes a user without a password for a token
	case found:
		return scheme + user + ":" + mask + rest[at:], append(secrets, password)
	}
	return scheme + rest, secrets
}

// shortestPiece is the length from which a piece of a password is hidden. Shorter ones occur in any text.
const shortestPiece = 4

// Pieces hides the secrets of a URL in the text of an error. If a password has a character such as "@" or "/" that is not escaped, a
// client takes a piece of it for a host or a database, and names that piece in its error. A password without such a character
// is not searched for, because it may be a word that the error needs, such as "postgres".
func Pieces(text, url string) string {
	const special = `@/?#:,&'" `
	redacted, secrets := split(url)
	for _, secret := range secrets {
		if !strings.ContainsAny(secret, special) {
			continue
		}
		pieces := strings.FieldsFunc(secret, func(r rune) bool { return strings.ContainsRune(special, r) })
		slices.SortFunc(pieces, func(a, b string) int { return len(b) - len(a) })
		for _, piece := range append([]string{secret}, pieces...) {
			if len(piece) >= shortestPiece && !strings.Contains(redacted, piece) {
				text = strings.ReplaceAll(text, piece, mask)
			}
		}
	}
	return text
}
