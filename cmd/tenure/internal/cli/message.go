package cli

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/tenure-go/tenure/store"
)

// Wrapped errors get long, because each layer adds its package name and often repeats the address. The errors themselves can't change,
// since programs match them and histories store them. This file shortens them for display.

// Pattern compiles a regular expression on first use, to keep startup fast. Every guard is a new process, so startup time matters.
func Pattern(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}

// repeats lists the redundant parts of error messages, with their replacements. They are applied in order.
var repeats = []struct {
	part func() *regexp.Regexp
	with string
}{
	{Pattern(`((?:^|[:;] )"?)(?:(?:tenure|once|shard|cluster|move|embedded): )+`), "$1"},
	{Pattern(`(store: [a-z ]+: )store: `), "$1"},
	{Pattern(`(--pod-label: )store: [a-z ]+: kubernetes: `), "$1"}, // a label error; the store need not be Kubernetes
	// Drop the driver and file name, which the URL already shows.
	{Pattern(`(store "[^"]*": )store: ([a-z ]+: )(?:(?:postgres|mysql|redis|nats|consul|etcd|kubernetes|s3|sqlite file \S+): )?`), "$1$2"},
	{Pattern(`(store "sqlite:[^"]*": [a-z ]+: )is `), "${1}the file is "},
	{Pattern(`(?:[A-Z][a-z]+ "https?://[^"]*": |https?://\S+: )?dial tcp (\S+: )(?:connect: )?`), "$1"},
	{Pattern(`(?:https?://\S+: |dial tcp: )?lookup (\S+)(?: on \S+)?: (?:dial udp \S+: connect: )?`), "look up the host $1: "},
}

// Message returns the text of an error, or a stored cause, without the names of Go packages and without repeated addresses.
func Message(text string) string {
	if !strings.Contains(text, ": ") { // every pattern needs that, and most lines of a log have none
		return text
	}
	for _, r := range repeats {
		text = r.part().ReplaceAllString(text, r.with)
	}
	return text
}

// remedies maps errors from an unreachable store to advice. Each pattern matches only if the driver hasn't appended advice of its own.
var remedies = []struct {
	cause  func() *regexp.Regexp
	remedy string
}{
	{Pattern(`look up the host [^;]*$`), "check the host name"},
	{Pattern(`(connection refused|no servers available for connection)$`), "check the address, and that the server runs"},
	{Pattern(`(i/o timeout|deadline exceeded|no route to host|network is unreachable)$`), "check the address, the network and the server"},
}

// ErrorLine formats a command's fatal error as one line, followed by advice if there is any. It redacts secrets that appear in args.
func ErrorLine(err error, args []string) string {
	line := Abridged(Message(OneLine(WithoutSecrets(err.Error(), args))))
	if !errors.Is(err, store.ErrUnavailable) {
		return line
	}
	for _, r := range remedies {
		if r.cause().MatchString(line) {
			return strings.ReplaceAll(line, "context deadline exceeded", "no answer in time") + "; " + r.remedy
		}
	}
	return line
}

// Abridged drops the middle of a message that quotes a huge value. The start says what is wrong, and the end says what to do.
func Abridged(message string) string {
	const most, kept = 4096, 400
	if len(message) <= most {
		return message
	}
	return strings.ToValidUTF8(fmt.Sprintf("%s[... %d bytes ...]%s", message[:kept], len(message)-2*kept, message[len(message)-kept:]), "")
}

// PageURL returns the URL of a manual page, such as "guide/risks.md". Messages link to the web because "go install" doesn't install the
// manual.
func PageURL(page string) string { return "https://github.com/tenure-go/tenure/blob/main/docs/" + page }
