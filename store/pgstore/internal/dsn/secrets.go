package dsn

import (
	"errors"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// If a password has an "@" or a "/" that is not escaped, pgx takes pieces of it for the host or the database, and names them in errors.
var (
	// atInHost matches a URL that cannot work.
	atInHost = regexp.MustCompile(`^postgres(?:ql)?://[^@/]*@[^/?]*@`)
	// ambiguousAt matches a URL with an "@" that may end a password, but is not the end of the user for pgx. The name of a database may
	// have an "@", too. One in the value of a parameter does not count.
	ambiguousAt = regexp.MustCompile(`^postgres(?:ql)?://[^:/]*:[^@/]*[@/](?:[^?]*|[^?]*\?[^=]*)@`)
)

// MayShowPassword reports whether an error of a login may name a piece of the password.
func MayShowPassword(address string) bool {
	return ambiguousAt.MatchString(address) && !atInHost.MatchString(address)
}

const listAdvice = "want a URL, or settings such as host=db dbname='two words'"

// EscapeAdvice is the remedy for a password that is not escaped.
const EscapeAdvice = `the URL has an "@" after its host begins: in a password, write "@" as %40, "/" as %2F and "?" as %3F`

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
