package pgstore

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/redact"
)

// If a password has an "@" or a "/" that is not escaped, pgx takes pieces of it for the host or the database, and names them in errors.
var (
	// atInHost matches a URL that cannot work.
	atInHost = regexp.MustCompile(`^postgres(?:ql)?://[^@/]*@[^/?]*@`)
	// ambiguousAt matches a URL with an "@" that may end a password, but is not the end of the user for pgx. The name of a database may
	// have an "@", too. One in the value of a parameter does not count.
	ambiguousAt = regexp.MustCompile(`^postgres(?:ql)?://[^:/]*:[^@/]*[@/](?:[^?]*|[^?]*\?[^=]*)@`)
)

const listAdvice = "want a URL, or settings such as host=db dbname='two words'"

const escapeAdvice = `the URL has an "@" after its host begins: in a password, write "@" as %40, "/" as %2F and "?" as %3F`

// withoutSecrets returns the text of an error of pgx on one line, and without passwords.
func withoutSecrets(err error) string {
	return withoutRepeats(redact.Message(err.Error()))
}

// withoutPieces replaces an error of Open if it may show a piece of the password.
func withoutPieces(err error, address string) error {
	if !ambiguousAt.MatchString(address) || atInHost.MatchString(address) {
		return err
	}
	for _, kind := range []error{store.ErrInvalid, store.ErrDenied, store.ErrUnsupported, store.ErrUnavailable, errNoLogin} {
		if errors.Is(err, kind) {
			return fmt.Errorf("%w: postgres: the cause is not shown, because %s", kind, escapeAdvice)
		}
	}
	return err
}

// withoutAddress removes the address from an error of the parser of pgx, which finds only some of the passwords in it.
func withoutAddress(err error) error {
	parse, ok := errors.AsType[*pgconn.ParseConfigError](err)
	if !ok {
		return err
	}
	parse.ConnString = ""
	text := strings.TrimPrefix(parse.Error(), "cannot parse ``: ")
	if strings.HasPrefix(text, "failed to parse as keyword/value") { // it quotes the second word of a password
		text = listAdvice
	}
	if strings.HasSuffix(text, "service file: )") { // pgx has no path for it
		text += "; set HOME or PGSERVICEFILE"
	}
	return errors.New(text)
}
