package pgerr

import (
	"errors"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"
)

// Unsent reports whether a statement has not left this process. pgx also says so of a connection that closed while it
// read the answer.
func Unsent(err error) bool { return pgconn.SafeToRetry(err) && !ConnClosed(err) }

// Ended reports whether an administrator has ended the connection. A statement without an answer was then
// rolled back.
func Ended(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == "57P01" && e.Severity == "FATAL"
}

// ConnClosed is errors.Is for pgconn.ErrConnClosed, which has had its name since 5.10.
func ConnClosed(err error) bool {
	if err == nil {
		return false
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return slices.ContainsFunc(joined.Unwrap(), ConnClosed)
	}
	return err.Error() == "conn closed" || ConnClosed(errors.Unwrap(err))
}
