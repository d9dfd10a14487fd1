package redact

import (
	"regexp"
	"strings"
)

// replacement hides one kind of secret in the text that remains after settings and URLs have been redacted.
type replacement struct {
	part   func() *regexp.Regexp
	with   string
	unless func() *regexp.Regexp // if set, it matches the parts that are harmless
	needs  string                // every part contains one of these characters

	// The next two fields are set if a secret is recognized only by what follows it. open matches the start of a part at the end of the
	// head, and its group is the possible secret. completes reports whether the rest of the text may complete that part.
	open      func() *regexp.Regexp
	completes func(head, rest string) bool
}

// replacements are applied in order.
var replacements = []replacement{
	{ // a DSN for Go's MySQL driver
		part: lazy(`:(?:[^\s/]|/[^\s/])\S*(?: [^\s:]+){0,3}(@(?:\w*\(|/))`), with: ":" + mask + "$1", needs: "@",
		open: lazy(`:((?:[^\s/]|/[^\s/])\S*(?: [^\s:]*){0,3}|/)$`), completes: hasAddress,
	},
	{ // user:password@host:port without a scheme
		part: lazy(`:(?:[^\s/]|/[^\s/])\S*(@[\w.-]+(?:/|:\d{1,5}\b))`), with: ":" + mask + "$1", needs: "@",
		open: lazy(`:((?:[^\s/]|/[^\s/])\S*|/)$`), completes: hasAddress,
	},
	{ // the same with a domain and no port
		part: lazy(`(\w:)[^\s/:@]+(@[\w-]+\.[A-Za-z])`), with: "${1}" + mask + "$2", needs: "@",
		open: lazy(`\w:([^\s/:@]+(?:@[\w-]*\.?)?)$`), completes: hasAt,
	},
	{ // Oracle's user/password@host:port
		part: lazy(`((?:^|[\s"'=(:])\w+/)[^\s/@]+(@[\w.-]+:\d{2,5}\b|@//)`), with: "${1}" + mask + "$2", needs: "@",
		open: lazy(`(?:^|[\s"'=(:])\w+/([^\s/@]+(?:@[\w.-]*(?::\d?)?|@/)?)$`), completes: hasAt,
	},
	{ // any other word with a query, such as the rest of a URL that contains a space
		part: lazy(`(?:/[^\s"'?]*)?[?&][\w.%\[\]-]+=(?:\S*[^\s"':,.)])?`), with: omitted, needs: "?&",
		open: lazy(`(/[^\s"'?]*(?:\?[\w.%\[\]-]*)?|[?&][\w.%\[\]-]*)$`), completes: hasQuery,
	},
	{ // If a password contains "/", URL parsers mistake its first part for a port, and quote it in their error.
		part: lazy(`((?i:invalid port|nonnumeric port|port could not be cast to integer value as):? )(?:":[^"]*"?|'[^']*'?)`),
		with: "${1}" + mask, needs: `"'`,
	},
	{ // user:password@localhost, but not a mail address or a member's ID
		part: lazy(`(\w+:)[^\s/"'<\\]\S*(@localhost\b)`), with: "${1}" + mask + "$2", needs: "@",
		unless: lazy(`^(?:(?i:mailto|e?mail|from|to|b?cc|sips?):[\w.+-]+|\w+:\d{1,3})@localhost$`),
		open:   lazy(`\w:([^\s/"'<\\]\S*)$`), completes: hasLocalhost,
	},
	{ // DB_PASS=password. As a setting, its value could swallow the key of the next one. "pass" alone is too common a word.
		part: lazy(`(?s)((?:_PASS|(?i:\bdb_?pass))[ \t]*=[ \t]*)(?:` + quotedValue + `|` + plainValue + `)`), with: "${1}" + mask, needs: "=",
	},
}

// apply hides the secrets in head. If the end of head may begin another one, apply moves it to the rest.
func (r replacement) apply(head, rest string) (string, string) {
	if strings.ContainsAny(head, r.needs) {
		head = r.replace(head)
	}
	if rest != "" && r.open != nil && r.completes(head, firstWords(rest)) {
		if m := r.open().FindStringSubmatchIndex(head); m != nil {
			return head[:m[2]], head[m[2]:] + rest
		}
	}
	return head, rest
}

// firstWords returns the start of rest, as far as a part that begins in the head can reach. No part spans lines or more than a few words.
// So the "@" of "node_modules/@aws-sdk/" in a stack trace does not turn the message above it into a password.
func firstWords(rest string) string {
	const maxWords = 16
	line, _, _ := strings.Cut(rest, "\n")
	if words := strings.SplitN(line, " ", maxWords+1); len(words) > maxWords {
		return line[:len(line)-len(words[maxWords])]
	}
	return line
}

func (r replacement) replace(text string) string {
	if r.unless == nil {
		return r.part().ReplaceAllString(text, r.with)
	}
	return r.part().ReplaceAllStringFunc(text, func(part string) string {
		if r.unless().MatchString(part) {
			return part
		}
		return r.part().ReplaceAllString(part, r.with)
	})
}

func hasAt(head, rest string) bool { return strings.Contains(head, "@") || strings.Contains(rest, "@") }

func hasQuery(head, rest string) bool {
	return strings.Contains(rest, "=") && (strings.ContainsAny(head, "?&") || strings.Contains(rest, "?") || strings.Contains(rest, "&"))
}

func hasLocalhost(head, rest string) bool {
	return strings.Contains(withCutHost(head, rest), "@localhost")
}

// hasAddress reports whether rest has an "@" before a server's address, as in "@tcp(db)" or "@db:5432". A mail address or an image's digest
// in a long JSON document doesn't count, or everything after the document's first colon would be hidden.
func hasAddress(head, rest string) bool {
	rest = withCutHost(head, rest)
	for {
		_, after, found := strings.Cut(rest, "@")
		if !found {
			return false
		}
		rest = after
		for rest != "" && inName(rest[0]) {
			rest = rest[1:]
		}
		if afterHost().MatchString(rest[:min(len(rest), 2)]) {
			return true
		}
	}
}

// afterHost matches the start of a port, a network address or a path. Redacting a URL also turns a query or an escaped slash into a path.
var afterHost = lazy(`^(?:[(/?#;]|:\d|\\/)`)

// withCutHost returns rest, preceded by the end of head if the cut between them has split an "@host:port".
func withCutHost(head, rest string) string {
	if before := head[:startOfName(strings.TrimSuffix(head, ":"))]; strings.HasSuffix(before, "@") {
		return head[len(before)-1:] + rest
	}
	return rest
}
