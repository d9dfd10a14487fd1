package mysqlstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/secrets/credentials"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/regstore"
)

// MySQL and MariaDB server error numbers.
const (
	errRecordChanged   = 1020
	errConnections     = 1040
	errDatabaseDenied  = 1044
	errLoginDenied     = 1045
	errNodeNotReady    = 1047 // sent by Galera nodes
	errNoDatabase      = 1049
	errNoColumn        = 1054
	errDuplicate       = 1062
	errHostBlocked     = 1129
	errHostDenied      = 1130
	errTableDenied     = 1142
	errColumnDenied    = 1143
	errNoTable         = 1146
	errUserConnections = 1203
	errLockTimeout     = 1205
	errDeadlock        = 1213
	errUserLimit       = 1226
	errOptionPrevents  = 1290 // a server option, such as read_only, forbids the statement
	errSocketLogin     = 1698
	errReadOnlyTx      = 1792
	errMustSetPassword = 1820
	errReadOnlyMode    = 1836
	errPasswordExpired = 1862
	errLockedMySQL     = 3118
	errNeedsTLS        = 3159
	errLockedMariaDB   = 4151
)

// errorNumber returns the MySQL error number in err, or 0 if err did not come from the server.
func errorNumber(err error) uint16 {
	if answer, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return answer.Number
	}
	return 0
}

func oneOf(err error, numbers ...uint16) bool { return slices.Contains(numbers, errorNumber(err)) }

// rolledBack reports whether the server rolled back a statement because it conflicted with another one. On Galera, that is how the loser of
// a race normally fails.
func rolledBack(err error) bool { return oneOf(err, errDeadlock, errRecordChanged, errLockTimeout) }

func lacksRight(err error) bool {
	return oneOf(err, errTableDenied, errColumnDenied, errDatabaseDenied)
}

func tooMany(err error) bool { return oneOf(err, errConnections, errUserConnections, errUserLimit) }

// notPrimaryError means that a request reached a server other than the primary, and had no effect.
type notPrimaryError struct{ text string }

func (e *notPrimaryError) Error() string { return e.text }

var errSplit = &notPrimaryError{"reads and writes reach different servers: make the proxy send SELECT ... FOR UPDATE to the primary, or connect to the primary itself"}

func notPrimary(err error) bool {
	_, ok := errors.AsType[*notPrimaryError](err)
	return ok || oneOf(err, errOptionPrevents, errReadOnlyTx, errReadOnlyMode, errNodeNotReady)
}

// broken reports whether err means that the server never replied, for example after a timeout or a dropped connection.
func broken(err error) bool {
	return err != nil && errorNumber(err) == 0 && !notPrimary(err) && !classified(err)
}

// unsupported reports whether err may mean that the server or a proxy does not support the statement, so that a plainer one is worth a try.
func unsupported(err error) bool {
	return err != nil && !broken(err) && !rolledBack(err) && !notPrimary(err)
}

// classified reports whether err was produced by this package for regstore, and so needs no further conversion.
func classified(err error) bool {
	_, failed := errors.AsType[*requestError](err)
	_, promoted := errors.AsType[*revisions.PromotedError](err)
	return failed || promoted || errors.Is(err, regstore.ErrRefused)
}

// requestError combines one of package store's errors (kind) with its cause and advice on how to fix it.
type requestError struct {
	kind, cause error
	help        string
}

func (e *requestError) Error() string   { return fmt.Sprintf("%v: mysql: %v%s", e.kind, e.cause, e.help) }
func (e *requestError) Unwrap() []error { return []error{e.kind, e.cause} }

func refusal(kind error, format string, args ...any) error {
	return &requestError{kind: kind, cause: fmt.Errorf(format, args...)}
}

// deniedDatabase matches the account and the database in the text of errDatabaseDenied.
var deniedDatabase = regexp.MustCompile(`('.*'@'.*') to database '(.*)'`)

// fail converts err to one of package store's errors, and adds advice on how to fix it.
func (r *registers) fail(err error) error {
	if err == nil || classified(err) || errors.Is(err, store.ErrClosed) {
		return err
	}
	kind, help := store.ErrUnavailable, ""
	switch {
	case lacksRight(err):
		kind, help = store.ErrDenied, r.grant(err)
	case oneOf(err, errLoginDenied, errSocketLogin):
		kind, help = store.ErrDenied, "; check the user, and the password in the URL, ~/.my.cnf or MYSQL_PWD (in that order); the account may also require TLS or a certificate"
		help += credentials.HomeAdvice()
	case oneOf(err, errHostDenied, errMustSetPassword, errPasswordExpired, errLockedMySQL, errLockedMariaDB):
		kind = store.ErrDenied
	case oneOf(err, errNeedsTLS):
		kind, help = store.ErrDenied, "; add cacert=FILE or ssl-mode=REQUIRED to the URL"
	case errors.Is(err, mysql.ErrCleartextPassword), errors.Is(err, mysql.ErrOldPassword), errors.Is(err, mysql.ErrUnknownPlugin):
		kind = store.ErrDenied
	case strings.Contains(err.Error(), "direct DDL is disabled"): // Vitess has no specific error number for this
		kind, help = store.ErrDenied, `; create the table with the output of "tenure schema mysql", on PlanetScale through a deploy request`
	case oneOf(err, errNoColumn):
		kind, help = store.ErrInvalid, "; Tenure did not create the table "+r.table+": rename it, or use another database"
	case oneOf(err, errHostBlocked):
		help = "; the server refuses all programs at this address, because too many logins were aborted: " +
			"an administrator must run TRUNCATE TABLE performance_schema.host_cache on MySQL or FLUSH HOSTS on MariaDB, and should raise max_connect_errors"
	case tooMany(err):
		help = "; " + r.limitHelp(err)
	case credentials.RefusesHandshake(err):
		kind, help = store.ErrDenied, "; check the client certificate (cert=FILE and certkey=FILE) and the TLS versions"
	case untrusted(err):
		help, _ = trustHelp(err)
		err = errclass.LastingError{Err: err}
	case oneOf(err, errLockTimeout):
		help = "; a backup or an open transaction is locking the table, or this node is cut off from its cluster" + leaveMinority
	case oneOf(err, errOptionPrevents, errReadOnlyTx, errReadOnlyMode):
		help = "; the server is read-only" + usePrimary
	case errors.Is(err, context.DeadlineExceeded):
		help = "; the server has not answered"
	}
	return &requestError{kind, err, help}
}

// leaveMinority is the advice for a Group Replication primary that is cut off from its group. By default, such a primary appears writable
// forever, while its commits hang and hold their locks.
const leaveMinority = "; with Group Replication, set group_replication_unreachable_majority_timeout, so that an isolated primary steps down"

// limitHelp describes the resource limit that err reports, and how to stay within it. MySQL and MariaDB use different names for the hourly
// quotas.
func (r *registers) limitHelp(err error) string {
	var quota, fewer string
	switch text := err.Error(); {
	case strings.Contains(text, "'max_questions'"), strings.Contains(text, "'max_queries_per_hour'"):
		quota, fewer = "queries", "add poll=10s to the URL and raise the TTL"
		if r.opts.poll > 0 {
			fewer = "raise poll= in the URL, and raise the TTL"
		}
	case strings.Contains(text, "'max_updates"):
		quota, fewer = "updates", "raise the TTL, because each heartbeat is an update"
	case strings.Contains(text, "'max_connections_per_hour'"):
		quota, fewer = "connections", `start fewer processes, for example one "tenure cron" in place of many "tenure once"`
	default:
		return "a member needs two connections: raise max_connections or the account's MAX_USER_CONNECTIONS"
	}
	return fmt.Sprintf("the account has used up its hourly quota of %s, shared with other programs: %s; or an administrator must run: ALTER USER %s WITH MAX_%s_PER_HOUR 0",
		quota, fewer, r.accountIn(err), strings.ToUpper(quota))
}

var namedUser = regexp.MustCompile(`[Uu]ser '([^']*)'`)

// accountIn returns the 'user'@'host' account that a server error refers to. It takes the user from the error, because the user may have
// changed since startup. The error does not name the account's host, so the result may have a placeholder there.
func (r *registers) accountIn(err error) string {
	if m := namedUser.FindStringSubmatch(err.Error()); m != nil && !strings.HasPrefix(r.account, quote(m[1])+"@") {
		return "'" + m[1] + "'@'HOST'"
	}
	return cmp.Or(r.account, "'NAME'@'HOST'")
}

// grant returns advice with the GRANT statement that adds the missing privilege.
func (r *registers) grant(err error) string {
	table, account := r.table, r.accountIn(err)
	if m := deniedDatabase.FindStringSubmatch(err.Error()); table == "" && m != nil {
		table, account = quote(m[2])+"."+quote(tableName), m[1]
	}
	target := " ON " + cmp.Or(table, tableName) + " TO " + account
	exists := r.latest().server != "" && !strings.Contains(err.Error(), "CREATE command")
	switch {
	case r.opts.ReadOnly:
		return "; an administrator must run: GRANT SELECT" + target
	case exists:
		return "; an administrator must run: GRANT " + memberRights + target
	}
	return "; an administrator must run: GRANT " + memberRights + ", CREATE" + target + `; CREATE is not needed after "tenure schema mysql"`
}

// atStart converts an error during Open from store.ErrUnavailable to store.ErrInvalid if it is caused by misconfiguration. After a
// successful Open, the same errors are treated as transient: a restore briefly drops the database, and a server may briefly present the
// wrong certificate.
func atStart(err error) error {
	switch f, ok := errors.AsType[*requestError](err); {
	case ok && untrusted(err):
		_, weaker := trustHelp(err) // suggest a weaker TLS mode only at startup, before the strict mode has ever worked
		return &requestError{store.ErrInvalid, f.cause, f.help + weaker}
	case ok && oneOf(err, errNoDatabase):
		return &requestError{store.ErrInvalid, f.cause, "; correct its name, or create it with CREATE DATABASE"}
	}
	return err
}
