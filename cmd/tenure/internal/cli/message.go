package cli

import (
	"errors"
	"regexp"
	"strings"
	"sync"

	"github.com/tenure-go/tenure/store"
)

// Each layer of a Go error names its package, and often the address, too. Programs compare these texts and histories store them, so
// they stay as they are. This file shortens them for people.

// Pattern compiles a regular expression at its first use. Most starts of the command need none, and each guard is such a start.
func Pattern(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}

// repeats are the parts of a message that add nothing, with their replacements. They apply in this order.
var repeats = []struct {
	part func() *regexp.Regexp
	with string
}{
	{Pattern(`((?:^|[:;] )"?)(?:(?:tenure|once|shard|cluster|move|embedded): )+`), "$1"},
	{Pattern(`(store: [a-z ]+: )store: `), "$1"},
	{Pattern(`(--pod-label: )store: [a-z ]+: kubernetes: `), "$1"}, // the store may be another one
	// The URL names the store, its kind and its file.
	{Pattern(`(store "[^"]*": )store: ([a-z ]+: )(?:(?:postgres|mysql|redis|nats|consul|etcd|kubernetes|s3|sqlite file \S+): )?`), "$1$2"},
	{Pattern(`(store "sqlite:[^"]*": [a-z ]+: )is `), "${1}the file is "},
	{Pattern(`(?:[A-Z][a-z]+ "https?://[^"]*": |https?://\S+: )?dial tcp (\S+: )(?:connect: )?`), "$1"},
	{Pattern(`(?:https?://\S+: |dial tcp: )?lookup (\S+)(?: on \S+)?: (?:dial udp \S+: connect: )?`), "look up the host $1: "},
}

// Message returns the text of an error, or a stored cause, without the names of Go packages and without repeated addresses.
func Message(text string) string {
	for _, r := range repeats {
		text = r.part().ReplaceAllString(text, r.with)
	}
	return text
}

// remedies are for a store that cannot be reached. Each pattern matches only if the driver has added no remedy of its own.
var remedies = []struct {
	cause  func() *regexp.Regexp
	remedy string
}{
	{Pattern(`look up the host [^;]*$`), "check the host's name"},
	{Pattern(`(connection refused|no servers available for connection)$`), "check the address, and that the server runs"},
	{Pattern(`(i/o timeout|deadline exceeded|no route to host|network is unreachable)$`), "check the address, the network and the server"},
}

// ErrorLine returns the error that ends a command as one line: the cause, and then the remedy. It hides the secrets in args.
func ErrorLine(err error, args []string) string {
	line := Message(OneLine(WithoutSecrets(err.Error(), args)))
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

// PageURL returns the address of a page of the manual, such as "guide/risks.md". "go install" installs no pages.
func PageURL(page string) string { return "https://github.com/tenure-go/tenure/blob/main/docs/" + page }
