// Package pgerr maps errors from PostgreSQL, poolers and pgx to the errors of package store, and suggests a remedy for each.
package pgerr

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/internal/secrets/credentials"
	"github.com/tenure-go/tenure/store"
)

// SQLSTATE codes.
const (
	ReadOnlyServer  = "25006"
	wrongPassword   = "28P01"
	NoDatabase      = "3D000"
	NoSchema        = "3F000"
	NotSerializable = "40001"
	Deadlock        = "40P01"
	NoRight         = "42501"
	NoFunction      = "42883"
	NoTable         = "42P01"
	WrongState      = "55000"
	NoConnection    = "53300"
	LockTimeout     = "55P03"
)

// HasCode reports whether the server has answered with one of these codes.
func HasCode(err error, codes ...string) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.Contains(codes, e.Code)
}

// LacksIdentity reports whether a publication forbids a change, because the table has no replica identity.
func LacksIdentity(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == WrongState && e.Routine == "CheckCmdReplicaIdentity" // match the routine, because the text may be translated
}

// QueueIsFull reports whether the server has rolled back a commit, because it has no room for its notification.
func QueueIsFull(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == "54000" && e.File == "async.c"
}

// TooMany reports whether the server or a pooler has refused a login because it has too many connections.
func TooMany(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && (e.Code == NoConnection || poolerIsFull(e))
}

func poolerIsFull(e *pgconn.PgError) bool {
	return poolerSays(e, "no more connections allowed", "connections exceeded") || supavisorSays(e, "max client")
}

// supavisorSays reports whether e is a Supavisor error that contains text. We have to match the text, because Supavisor reports its
// refusals as internal errors. Case is ignored, because it differs between releases.
func supavisorSays(e *pgconn.PgError, text string) bool {
	return e.Code == "XX000" && strings.Contains(strings.ToLower(e.Message), text)
}

// poolerSays reports whether e is a PgBouncer error that contains one of texts. We have to match the text, because PgBouncer uses one code
// for all its errors, including the server's refusals that it forwards.
func poolerSays(e *pgconn.PgError, texts ...string) bool {
	return e.Code == "08P01" && slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(e.Message, text) })
}

// ServerError returns an error that wraps kind, with the server's message and a remedy.
func ServerError(kind error, e *pgconn.PgError, remedy string) error {
	return fmt.Errorf("%w: postgres: %s (SQLSTATE %s)%s", kind, e.Message, e.Code, remedy)
}

const onStandby = "; this server is a standby: list all servers in the URL, and add target_session_attrs=read-write"

// OnSubscriber is the remedy for a server that is a logical subscriber of the store's tables.
const OnSubscriber = "; use the publisher, or drop the subscription if the switch is complete; to test this server, use an empty database on it"

// transientErrors holds the remedies for errors that are transient, although their SQLSTATE usually means a permanent error. They are keyed
// by code and by the server's source file, because the text may be translated.
var transientErrors = map[[2]string]string{
	{"54000", "varsup.c"}:    "; run VACUUM in the database named in the error", // out of transaction IDs
	{"54000", "multixact.c"}: "; run VACUUM in the database named in the error",
	{"54000", "async.c"}:     "; end the open transaction of the listener named in the server's log", // the queue of notifications is full
	{"0A000", "plancache.c"}: "",                                                                     // a prepared statement is out of date
	{"0A000", "predicate.c"}: onStandby,                                                              // a standby whose default isolation level is serializable
}

// newParameter matches the parameters of libpq that older versions of pgx don't know, and so pass on to the server.
var newParameter = regexp.MustCompile(`\b(channel_binding|require_auth|sslcertmode)\b`)

// Explain returns the remedy for a server error, and the matching error of package store.
func Explain(e *pgconn.PgError, schema string) (remedy string, kind error) {
	class := e.Code[:min(2, len(e.Code))]
	login := e.SeverityUnlocalized == "FATAL" || e.Severity == "FATAL"
	switch {
	case class == "28":
		return "; check the user, the password and pg_hba.conf" + credentials.HomeAdvice(), store.ErrDenied
	case e.Code == NoDatabase:
		return "; create the database, or use another database", store.ErrInvalid
	case login && e.Code == NoRight:
		return "; the user needs the CONNECT privilege on the database, and permission to change each setting in the URL", store.ErrDenied
	case login && (class == "22" || class == "42" || e.Code == "55P02"), poolerSays(e, "unsupported startup parameter"):
		if newParameter.MatchString(e.Message) { // removing it would weaken the login
			return "; this program's pgx is too old for this parameter: run \"go get github.com/jackc/pgx/v5@latest\", and build it again", store.ErrInvalid
		}
		return "; correct this parameter of the URL, or remove it", store.ErrInvalid
	case poolerSays(e, "no such database"):
		return "; add the database to the pooler, or use another database", store.ErrInvalid
	case poolerSays(e, "authentication failed", "no such user", "login rejected", "SSL required", "certificate required", "certificate name mismatch",
		"wrong password type", "not permitted to log in", "permission denied for database", "pg_hba.conf"),
		poolerSays(e, `role "`) && poolerSays(e, "does not exist"):
		return "; check the user, the password, sslmode and the pooler's list of users" + credentials.HomeAdvice(), store.ErrDenied
	case poolerSays(e, "server_login_retry"):
		return "; the pooler's log says whether the server is down or refuses the user", store.ErrUnavailable
	case poolerIsFull(e):
		return "; raise the pooler's limit of client connections, or close other connections", store.ErrUnavailable
	case supavisorSays(e, "too many authentication"):
		return "; the pooler blocks this address for a while after failed logins: correct the password in every program at this address", store.ErrUnavailable
	case LacksIdentity(e):
		return "; " + AskAdministrator(schema), store.ErrUnsupported
	}
	if remedy, ok := transientErrors[[2]string{e.Code, e.File}]; ok {
		return remedy, store.ErrUnavailable
	}
	switch e.Code {
	case NoRight:
		return "; " + AskAdministrator(schema) + ", and grant the privileges listed there", store.ErrDenied
	case NoSchema, NoTable, NoFunction: // can happen during a restore
		return fmt.Sprintf("; the tables in schema %q are gone or incomplete: %s", schema, AskAdministrator(schema)), store.ErrUnavailable
	case "23505": // unique violation: a restore has filled only some of the tables so far
		return "", store.ErrUnavailable
	case ReadOnlyServer:
		if e.TableName != "" { // only the store's own trigger names a table
			return OnSubscriber, store.ErrUnavailable
		}
		return onStandby, store.ErrUnavailable
	case "26000", "42P05":
		return "; is this a transaction pooler? Connect to the server, or add default_query_exec_mode=exec to the URL", store.ErrUnavailable
	case "53100":
		return "; free some space on the server's disk", store.ErrUnavailable
	case NoConnection:
		return "; raise max_connections or the connection limit of the user or the database, or close other connections", store.ErrUnavailable
	}
	switch class {
	case "0A": // feature not supported
		return "; Tenure needs PostgreSQL itself, with PL/pgSQL and notifications", store.ErrUnsupported
	case "54": // program limit exceeded
		return "; write fewer or smaller values in one commit", store.ErrTooLarge
	case "09", "20", "21", "22", "23", "27", "2B", "2F", "38", "39", "42", "44", "P0": // data, constraints, triggers, routines and syntax
		return fmt.Sprintf("; check whether a trigger, a constraint or another change affects the tables in schema %q", schema), store.ErrInvalid
	}
	return "", store.ErrUnavailable // connections, transactions, resources, locks, shutdowns, faults of the server, and unknown codes
}

// usualSchema is the default of "tenure schema".
const usualSchema = "tenure"

// AskAdministrator returns the remedy for tables that a member is not allowed to create or upgrade.
func AskAdministrator(schema string) string {
	flag := ""
	if schema != usualSchema {
		flag = " --schema '" + strings.ReplaceAll(schema, "'", `'\''`) + "'"
	}
	return `ask an administrator to run the output of "tenure schema postgres` + flag + `"`
}

var (
	// ownFunction matches a call of one of the store's functions. Their names end in a version, as in list_1.
	ownFunction = regexp.MustCompile(`_\d+\(`)
	// systemTable matches the name of a system catalog or view.
	systemTable = regexp.MustCompile(`"pg_[\w.]+"`)
)

// LacksBuiltin reports whether the server is missing one of PostgreSQL's built-in functions or catalogs, as a server that is only
// protocol-compatible may be. It checks the name in the message, because the same codes occur while a restore has removed the store's own
// functions and tables.
func LacksBuiltin(e *pgconn.PgError) bool {
	return e.Code == NoFunction && strings.Contains(e.Message, "(") && !ownFunction.MatchString(e.Message) ||
		e.Code == NoTable && systemTable.MatchString(e.Message)
}

// HidesCatalog reports whether err means that a system catalog is missing, or that this user may not read it.
func HidesCatalog(err error) bool { return HasCode(err, NoRight, NoTable, "0A000") }

// Refused reports whether the server has rolled back a statement, and can take the next one.
func Refused(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.SeverityUnlocalized == "ERROR" && e.Code != ReadOnlyServer
}
