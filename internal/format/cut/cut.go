// Package cut truncates text to a number of bytes. Slicing a string can split a character, and JSON, systemd and PostgreSQL reject or
// expand the remaining bytes.
package cut

import "strings"

// Head returns the valid UTF-8 in the first size bytes of text.
func Head(text string, size int) string {
	return strings.ToValidUTF8(text[:min(len(text), size)], "")
}

// Tail returns the valid UTF-8 in the last size bytes of text.
func Tail(text string, size int) string {
	return strings.ToValidUTF8(text[max(len(text)-size, 0):], "")
}

// Ellipsis returns text unchanged if it has at most size bytes, and otherwise its Head followed by "...".
func Ellipsis(text string, size int) string {
	if len(text) <= size {
		return text
	}
	return Head(text, size) + "..."
}
