// Package redact is the part of internal/redact that released drivers import.
package redact

import "github.com/tenure-go/tenure/internal/redact"

// Message hides the passwords in a message that may quote URLs or settings.
func Message(text string) string { return redact.Message(text) }
