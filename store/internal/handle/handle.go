// Package handle lets a store open connections in the way of a program's handle, but outside its pool. A pool may be full just when a
// heartbeat needs a new connection, as after a restart of the server.
package handle

import (
	"database/sql"
	"database/sql/driver"
	"net/http"
	"reflect"
)

// Setting returns an unexported field of the struct to which owner points. The field must not change meanwhile. ok is false if this version
// of the library has no such field, so callers need a way without it.
func Setting[T any](owner any, name string) (value T, ok bool) {
	if p := field[T](owner, name); p != nil {
		return *p, true
	}
	return value, false
}

// field returns the address of a field, or nil.
func field[T any](owner any, name string) *T {
	pointer := reflect.ValueOf(owner)
	if pointer.Kind() != reflect.Pointer || pointer.Elem().Kind() != reflect.Struct {
		return nil
	}
	f := pointer.Elem().FieldByName(name)
	if !f.IsValid() || f.Type() != reflect.TypeFor[T]() {
		return nil
	}
	return (*T)(f.Addr().UnsafePointer())
}

// Connector returns the connector of db, which has the program's address, credentials and hooks. Package sql does not export it.
func Connector(db *sql.DB) (c driver.Connector, ok bool) {
	return Setting[driver.Connector](db, "connector")
}

// OpenDB is sql.OpenDB for a connector of the program. Closing the result leaves the connector open.
func OpenDB(c driver.Connector) *sql.DB { return sql.OpenDB(struct{ driver.Connector }{c}) }

// Transport returns the program's transport, or a copy without a limit if requests could wait there for a connection.
func Transport(given http.RoundTripper) http.RoundTripper {
	t, ok := given.(*http.Transport)
	if !ok || t.MaxConnsPerHost == 0 {
		return given
	}
	t = t.Clone()
	t.MaxConnsPerHost = 0
	return t
}
