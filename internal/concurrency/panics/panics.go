// Package panics converts a panic in a user's function into an error.
//
// The error is a *tenure.PanicError. This package cannot import that type without an import cycle, so callers pass it as the type parameter
// E:
//
//	err := panics.CatchAndLog[tenure.PanicError](f, log)
package panics

import "runtime/debug"

// fields is the underlying struct type of tenure.PanicError.
type fields = struct {
	Value any
	Stack []byte
}

// errorOf constrains a type parameter to be *E and to implement error.
type errorOf[E any] interface {
	*E
	error
}

// A Log is called where a panic is recovered, or a runtime.Goexit is noticed. It must not panic. It is not called for an error that a
// function merely returns, so a panic that is passed up through several callers is logged once.
type Log func(err error, stack []byte)

// Catch is CatchAndLog without a log.
func Catch[E ~fields, P errorOf[E]](f func() error) error { return CatchAndLog[E, P](f, nil) }

// CatchAndLog calls f and returns its error. If f panics, it passes the panic to log, unless that is nil, and returns it as an error.
func CatchAndLog[E ~fields, P errorOf[E]](f func() error, log Log) (err error) {
	Report[E, P](f, log, func(result error) { err = result })
	return err
}

// Report is like CatchAndLog, but passes the result to report. It calls report even if f exits the goroutine with runtime.Goexit; in that
// case the error's Value is nil.
func Report[E ~fields, P errorOf[E]](f func() error, log Log, report func(error)) {
	var err error
	returned := false
	defer func() {
		if !returned {
			stack := debug.Stack()
			panicked := E(fields{Value: recover(), Stack: stack})
			err = P(&panicked)
			if log != nil {
				log(err, stack)
			}
		}
		report(err)
	}()
	err = f()
	returned = true
}
