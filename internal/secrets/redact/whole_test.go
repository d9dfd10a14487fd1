package redact

import (
	"strings"
)

// This file is the reference for Failure. It applies the same patterns to the whole text, without any shortcut, which is simple but slow.

var (
	anySetting = lazy(settingPattern)
	// cutLogin matches what may be a truncated user:password at the end of a text.
	cutLogin = lazy(`(://)[^\s/?#]+$|(?:^|[\s"'=(])[\w.-]+(:)[^\s"/][^\s"]*$`)
)

// Whole redacts all of text.
func Whole(text string) string {
	text = text[:min(len(text), maxFailure)]
	if len(text) >= clientLimit || strings.HasSuffix(text, "...") {
		if m := cutLogin().FindStringSubmatchIndex(text); m != nil {
			text = text[:max(m[3], m[5])] + mask
		}
	}
	text = withoutAnyPath(withoutAnySetting(text))
	for _, r := range replacements {
		text = r.replace(text)
	}
	return text
}

// withoutAnySetting hides the values of settings such as password=VALUE.
func withoutAnySetting(text string) string {
	var b strings.Builder
	done := 0
	for _, m := range anySetting().FindAllStringSubmatchIndex(text, -1) {
		start := max(m[2], m[4], m[6], m[8])
		if fencingToken().MatchString(text[m[0]:m[1]]) {
			continue
		}
		b.WriteString(text[done:start] + mask)
		if value := text[start:m[1]]; strings.IndexAny(value, `"'\`) != 0 { // keep the surrounding text's closing quote
			b.WriteString(closingQuote().FindString(value))
		}
		done = m[1]
	}
	return b.String() + text[done:]
}

// withoutAnyPath reduces each URL to its scheme and its host.
func withoutAnyPath(text string) string {
	var b strings.Builder
	for {
		m := urlStart().FindStringSubmatchIndex(text)
		if m == nil {
			return b.String() + text
		}
		// Each alternative has two groups: the opening quote, and the separator with which the match ends.
		i := 2
		for m[i+2] < 0 {
			i += 4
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
