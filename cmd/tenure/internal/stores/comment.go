package stores

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// systemd and Docker keep the rest of a line in a variable's value, and most drivers take it for a part of the store's name. One host
// with a comment would then have a store of its own. But a fleet with the same comment everywhere keeps its data there, so nothing is stripped.

const (
	commentFound = "the URL seems to have a comment, a variable or other stray text, which can name another store"
	commentHelp  = "put the URL alone on its line, without variables"
	escapeHelp   = `if the text belongs to the name, escape it, as in %20 for a space and %23 for "#" (for SQLite, after file:)`
)

// strayText matches a comment, a second assignment, a last semicolon or quote, and a variable that is not in the login.
const strayText = `\s([#;/]|[A-Z][A-Z_]+=)|[#;]\s|[;"'’”]$|\$[{(A-Z][^@]*$`

// hasComment reports whether a URL seems to go on with the rest of its line. After a closing quote, systemd drops the space before a "#".
func hasComment(url string) bool {
	if !strings.ContainsAny(url, "$#; \t\r\n\"'’”") { // most starts need not compile the patterns
		return false
	}
	harmless, stray := `password=[^&\s]*[^&\s#]`, strayText
	scheme, _, _ := strings.Cut(url, ":")
	switch scheme {
	case "sqlite": // C#/x.db is a path
		stray += `|\.(db|sqlite3?)#`
	case "redis", "rediss", "redis+unix", "consul", "consuls": // they drop a "#" with all that follows, but no space before it
		harmless += `|[^\s#]#.*`
	default: // a "#" before an "@" is a piece of a password
		stray += `|(^[^?]*|[?&]schema=[^&]*)#[^@]*$`
	}
	return regexp.MustCompile(stray).MatchString(regexp.MustCompile(harmless).ReplaceAllString(url, "x"))
}

// admitComment refuses a URL with a comment if its store is empty, and warns otherwise. It creates nothing.
//
// The command's members leave a history, so a store that they have used is not empty. Those of a Go program may leave nothing, so package
// storeurl cannot do this. Driver.InUse would not do either: few drivers have it, and it overlooks the records of jobs.
func admitComment(ctx context.Context, text string, warn func(message string)) error {
	if !hasComment(storeurl.Clean(text)) || !hasComment(Absolute(text)) { // Absolute may drop quotes, or add the name of a folder
		return nil
	}
	st, url, err := storeurl.Options{ReadOnly: true}.Open(ctx, text, Drivers...)
	if err != nil {
		return fmt.Errorf("%w; %s: %s", err, commentFound, commentHelp)
	}
	defer func() { _ = st.Close() }() // nothing was written
	ctx, cancel := context.WithTimeout(ctx, openTimeout/2)
	defer cancel()
	shown, _, _ := strings.Cut(storeurl.Redacted(url), "\n") // an open quote takes in the next lines, which may have secrets
	// A failed listing only warns: after a failover, a store may answer no reader until a member has opened it.
	if found, err := st.List(ctx, store.Prefix("")); err == nil && len(found.Entries) == 0 {
		return fmt.Errorf("%w: %q: %s: %s; %s", store.ErrInvalid, shown, commentFound, commentHelp, escapeHelp)
	}
	warn(fmt.Sprintf(`store %q: %s; if other hosts lack that text, %s; if all have it, use "tenure move"; %s`,
		shown, commentFound, commentHelp, escapeHelp))
	return nil
}
