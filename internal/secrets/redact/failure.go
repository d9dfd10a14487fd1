package redact

import (
	"strings"
	"unicode/utf8"
)

// Errors that Tenure stores are effectively public, because the status page serves them without a login. But HTTP clients quote the whole
// URL of a failed request, including any API key, and programs quote their DSN. This file removes those parts, and leaves the rest of the
// error readable.
//
// An error may quote a whole web page, and hundreds of shards may fail with it at once. Regular expressions are too slow for that, and only
// the head of the error is stored. But cutting first could remove the "@" that marks a password, and a long URL shrinks to a few bytes. So
// each step returns a head that is settled, and the rest of the text. It searches that rest only for the few characters that could reveal
// a secret in the head, and shortens the head if it finds one.

const (
	// maxFailure is the maximum number of bytes that Failure examines, because an error may contain a whole response body. No stored record
	// keeps nearly that much.
	maxFailure = 16 << 10
	// clientLimit is the length at which the Python and Node clients truncate an error.
	clientLimit = 1000
	// usualKeep is the most that jobs, shards and histories store of an error, in bytes.
	usualKeep = 256

	omitted = "/..." // replaces a URL's path, query and fragment
)

// Building blocks for the regular expressions below.
const (
	openQuote   = `(\\*["'\x60])?`
	hostAndPort = `(?:[\pL\pN_.-]+|\[[[:xdigit:]:.]+(?:%\w+)?\])(?::\d{1,5}\b)?`
	// quotedValue matches a quoted value. The closing quote may be missing, and the quotes may be escaped if the error itself was quoted.
	quotedValue = `(?:'(?:[^'\\]|\\.?)*'?)+|(?:"(?:[^"\\]|\\.?)*"?)+|\\+'[^']*'?|\\+"[^"]*"?`
	// plainValue matches an unquoted value. If it runs into the next setting, as in token=1,password='a b', it includes that setting's
	// value too.
	plainValue = `(?:=(?:` + quotedValue + `)|[^\s\\]|\\.?)*`
)

var (
	// urlStart matches a URL up to its "://", which may be JSON-escaped or percent-encoded. A URL without a scheme looks like a file name,
	// so it is recognized only after a port, or after the words that HTTP clients put before a URL. For such a URL, the match ends with the
	// first character of the path or query.
	urlStart = lazy(openQuote + `[\w+.:-]*(:(?:\\*/|\\+u002[fF]){2}|%3[aA]%2[fF]%2[fF])` +
		`|(?:(?:\b|_)(?i:ur[li])(?:\\*["']?[:=] ?| from )|\b(?:GET|HEAD|POST|PUT|PATCH|DELETE) )` + openQuote + `(?:` + hostAndPort + `)?(\\*[/?])` +
		`|(?:\b(?:Get|Head|Post|Put|Patch|Delete|URL)|control characters\.|Location header) (\\*["'])(?:` + hostAndPort + `)?(\\*[/?])` +
		`|` + openQuote + `\b(?:[A-Za-z][\w.-]*|\d+(?:\.\d+){3}):\d{2,5}(\\*[/?])`)
	hosts = lazy(`^(?:` + hostAndPort + `(?:,` + hostAndPort + `)*)?`)
	// count matches the "64" in a text like "shard:17/64", which would otherwise be mistaken for host:port/path.
	count = lazy(`^\d{1,5}$`)
	// plainHost matches a host name that is unlikely to be the start of user:password.
	plainHost = lazy(`^(?:localhost|[\w-]+\.[\w.-]+)(?::\d{1,5})?$`)
	// restOfLogin matches up to three more words, if the last word contains "@". Those words may be the rest of a password that contains
	// spaces.
	restOfLogin = lazy(`^(?: [^\s@]+){0,2} [^\s@]*@\S*`)
)

// Failure redacts the text of an error so that it is safe to store. It keeps only the scheme and host of each URL, and masks the passwords
// in DSNs and key=value settings, and the values of this process's secret variables. It cannot recognize other secrets. Call it before
// truncating the text. Of a long text, it returns only enough for a caller that keeps up to 256 bytes.
func Failure(text string) string { return FailureHead(text, usualKeep) }

// FailureHead is like Failure, for a caller that keeps the given number of bytes. It returns a few bytes more, so that the caller can tell
// that the text is truncated. The result may end within a character.
func FailureHead(text string, keep int) string {
	size := keep + utf8.UTFMax
	text = withoutVariables(text[:min(len(text), maxFailure)])
	if len(text) >= clientLimit || strings.HasSuffix(text, "...") { // truncation may have removed the "@" after a password
		text = withoutCutLogin(text)
	}
	text, unsettled := withoutSettings(text, size)
	var head, rest string
	for _, window := range []int{size + size/8, 8 * size} { // the replacements may shorten the head, so try once more with a longer one
		head, rest = withoutPaths(text, unsettled, window)
		for _, r := range replacements {
			head, rest = r.apply(head, rest)
		}
		if rest == "" || len(head) >= size {
			return head[:min(len(head), size)]
		}
	}
	if !strings.HasSuffix(head, mask) && !strings.HasSuffix(head, omitted) { // the rest may begin with a very long password
		head += mask
	}
	return head[:min(len(head), size)]
}

// withoutCutLogin masks what may be a truncated password at the end of text, as in "https://PASS" or "user:PASS".
func withoutCutLogin(text string) string {
	cut := len(text)
	if i := strings.LastIndexAny(text, spaces+"/?#") + 1; strings.HasSuffix(text[:i], "://") {
		cut = i
	}
	for i := strings.LastIndexAny(text, spaces+`"`) + 1; i < cut && i+1 < len(text); i++ {
		if text[i] != ':' || text[i+1] == '/' {
			continue
		}
		user := startOfName(text[:i])
		if user < i && (user == 0 || strings.IndexByte(spaces+`"'=(`, text[user-1]) >= 0) {
			cut = i + 1
		}
	}
	if cut == len(text) {
		return text
	}
	return text[:cut] + mask
}

// spaces lists the characters that \s matches.
const spaces = " \t\n\f\r"

// inName reports whether [\w.-] matches c.
func inName(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_' || c == '.' || c == '-'
}

// startOfName returns the index of the user or host name with which text ends, or len(text) if there is none.
func startOfName(text string) int {
	i := len(text)
	for i > 0 && inName(text[i-1]) {
		i--
	}
	return i
}

// withoutPaths reduces each URL to its scheme and its host, until the result has window bytes. The last unsettled bytes of text may still
// contain secret settings, so they always belong to the rest.
func withoutPaths(text string, unsettled, window int) (head, rest string) {
	const separatorRoom = 32 // for a "://" that begins within the window, even if it is escaped
	var b strings.Builder
	for {
		room := max(min(window-b.Len(), len(text)-unsettled), 0)
		m := urlStart().FindStringSubmatchIndex(text[:min(room+separatorRoom, len(text))])
		if m == nil {
			return b.String() + text[:room], text[room:]
		}
		// Each alternative has two groups: the opening quote, and the separator with which the match ends.
		i := 2
		for m[i+2] < 0 {
			i += 4
		}
		if m[i+2] >= room {
			return b.String() + text[:room], text[room:]
		}
		quote, separator := text[max(m[i], 0):max(m[i+1], 0)], text[m[i+2]:m[1]]
		b.WriteString(text[:m[i+2]])
		text = text[m[1]:]
		end := endOfURL(text, quote)
		switch separator[0] {
		case ':':
			shown, ok := origin(text[:end])
			if !ok && quote == "" && !strings.Contains(text[:end], "@") {
				end += len(restOfLogin().FindString(text[end:]))
			}
			b.WriteString("://" + shown)
		case '%':
			b.WriteString("://" + mask)
		default:
			if count().MatchString(text[:end]) {
				b.WriteString(separator + text[:end])
			} else {
				b.WriteString(omitted)
			}
		}
		text = text[end:]
	}
}

// endOfURL returns the length of the URL at the start of text. The parameter quote is the opening quote before the URL, including any
// backslashes, or "". A quoted URL may contain spaces.
func endOfURL(text, quote string) int {
	end := 0
	for ; end < len(text) && text[end] != '\n'; end++ {
		switch {
		case quote == "" && text[end] <= ' ':
			return len(withoutPunctuation(text[:end]))
		case quote != "" && text[end] == quote[len(quote)-1] && closes(text[:end+1], text[end+1:], quote):
			return end + 1 - len(quote)
		}
	}
	return len(withoutPunctuation(text[:end]))
}

// closes reports whether a quotation mark closes the quoted URL. The text up to and including that mark is passed in before, and the rest
// in after. The mark does not close the URL if it has more backslashes than the opening quote, or is in the middle of a word.
func closes(before, after, quote string) bool {
	before, ok := strings.CutSuffix(before, quote)
	return ok && !strings.HasSuffix(before, `\`) && (after == "" || strings.ContainsAny(after[:1], " \t\r\n:;,.)]}>\"'\\"))
}

// withoutPunctuation trims the surrounding sentence's punctuation from the end of a URL.
func withoutPunctuation(url string) string {
	trimmed := strings.TrimRight(url, "\"'`:;,.)>")
	if (trimmed == "" || strings.HasSuffix(trimmed, "/")) && strings.HasPrefix(url[len(trimmed):], "...") { // keep Failure idempotent
		return url[:len(trimmed)+len("...")]
	}
	return trimmed
}

// origin takes the part of a URL after "://", and returns it with the credentials and path masked. If it cannot tell the host from the
// credentials, it masks everything and returns false.
func origin(url string) (shown string, ok bool) {
	end := strings.IndexAny(url+"/", `/?#\;`)
	// A password may contain an unescaped "/", and a path may contain an "@".
	if strings.Contains(url[end:], "@") && !plainHost().MatchString(url[:end]) {
		return mask, false
	}
	if at := strings.LastIndexByte(url[:end], '@'); at >= 0 {
		shown, url = mask+"@", url[at+1:]
	}
	host := hosts().FindString(url)
	switch rest := url[len(host):]; {
	case strings.HasPrefix(rest, ":"): // not a port, so perhaps a password
		return mask, false
	case rest == "" || rest == "/":
		return shown + url, true
	}
	return shown + host + omitted, true
}
