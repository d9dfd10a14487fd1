package sqlitestore

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"io"
	"net/url"
	"sync"

	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/tenure-go/tenure/store"
)

// conn is one SQLite connection with its prepared statements, for one goroutine at a time. It
// does not use package database/sql. The store has a fixed number of connections, and each
// transaction runs on one goroutine, so a pool would only add goroutines and hide when COMMIT
// is sent.
type conn struct {
	raw   driver.Conn
	stmts map[string]driver.Stmt
	args  []driver.NamedValue

	site       site       // its files
	durability durability // of the next commits; empty: synced
	database   int64      // see Store.number
	dating     dating

	ranges map[string][]store.Entry // by prefix, for the reads that share the present snapshot; nil outside of one

	// For read-only handles.
	found presence
	lasts bool
	lapse lapse
}

// rawStmt is the interface of the SQLite driver's statements.
type rawStmt interface {
	driver.StmtExecContext
	driver.StmtQueryContext
}

// sqliteDriver returns the driver that has the program's hooks and functions. Older versions export it in no other way.
var sqliteDriver = sync.OnceValues(func() (driver.Driver, error) {
	db, err := sql.Open("sqlite", "") // it opens no file
	if err != nil {
		return nil, err
	}
	return db.Driver(), db.Close()
})

// dial opens the existing file at path. The path is passed as a URI, because a '?' in a plain
// name would end it. mode=rw keeps SQLite from making the file.
func dial(path string) (*conn, error) { return dialAs(path, "mode=rw") }

func dialAs(path, query string) (*conn, error) {
	u := url.URL{Scheme: "file", Path: path, RawQuery: query + "&_error_rc=1&_dqs=0"}
	registered, err := sqliteDriver()
	if err != nil {
		return nil, err
	}
	raw, err := registered.Open(u.String())
	if err != nil {
		return nil, err
	}
	return &conn{raw: raw, stmts: map[string]driver.Stmt{}}, nil
}

// exec runs a statement and returns the number of rows it changed.
func (c *conn) exec(sql string, args ...driver.Value) (int64, error) {
	st, err := c.prepare(sql)
	if err != nil {
		return 0, err
	}
	res, err := st.ExecContext(context.Background(), c.bind(args))
	if err != nil {
		return 0, err
	}
	return res.RowsAffected()
}

// query runs a statement to its end and passes each row to scan, which must not keep the slice
// and must not use c.
func (c *conn) query(scan func(row []driver.Value) error, sql string, args ...driver.Value) error {
	st, err := c.prepare(sql)
	if err != nil {
		return err
	}
	rows, err := st.QueryContext(context.Background(), c.bind(args))
	if err != nil {
		return err
	}
	row := make([]driver.Value, len(rows.Columns()))
	for {
		err = rows.Next(row)
		if err == nil {
			err = scan(row)
		}
		if err != nil {
			break
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return errors.Join(err, rows.Close())
}

// first runs a statement and returns its first row, or nil.
func (c *conn) first(sql string, args ...driver.Value) ([]driver.Value, error) {
	var found []driver.Value
	err := c.query(func(row []driver.Value) error {
		if found == nil {
			found = append(found, row...)
		}
		return nil
	}, sql, args...)
	return found, err
}

// number returns the one number that a statement yields, or zero.
func (c *conn) number(sql string, args ...driver.Value) (int64, error) {
	row, err := c.first(sql, args...)
	if err != nil || row == nil {
		return 0, err
	}
	n, _ := row[0].(int64)
	return n, nil
}

// script runs several statements that are used once.
func (c *conn) script(sql string) error {
	st, err := c.raw.Prepare(sql)
	if err != nil {
		return err
	}
	_, err = st.(rawStmt).ExecContext(context.Background(), nil)
	return errors.Join(err, st.Close())
}

func (c *conn) prepare(sql string) (rawStmt, error) {
	st, ok := c.stmts[sql]
	if !ok {
		var err error
		if st, err = c.raw.Prepare(sql); err != nil {
			return nil, err
		}
		c.stmts[sql] = st
	}
	return st.(rawStmt), nil
}

func (c *conn) bind(args []driver.Value) []driver.NamedValue {
	c.args = c.args[:0]
	for i, v := range args {
		c.args = append(c.args, driver.NamedValue{Ordinal: i + 1, Value: v})
	}
	return c.args
}

// durability is how much of a commit is on the disk when it returns.
type durability string

const (
	// synced: a power failure does not lose the commit.
	synced durability = "FULL"
	// ordered: a power failure can lose the commit, but only with all later ones. This is several
	// times as fast.
	ordered durability = "NORMAL"
)

// keep sets the durability of the next transactions. SQLite does not do that inside a transaction.
func (c *conn) keep(d durability) error {
	if cmp.Or(c.durability, synced) == d {
		return nil
	}
	err := c.script("PRAGMA synchronous = " + string(d))
	if err == nil {
		c.durability = d
	}
	return err
}

// rollback ends a transaction without effect. Its error is ignored: SQLite may have rolled back
// by itself.
func (c *conn) rollback() { _, _ = c.exec("ROLLBACK") }

func (c *conn) close() error {
	var errs []error
	for _, st := range c.stmts {
		errs = append(errs, st.Close())
	}
	return errors.Join(append(errs, c.raw.Close())...)
}

// code returns SQLite's primary result code within err, or zero.
func code(err error) int {
	if e, ok := errors.AsType[*sqlite.Error](err); ok {
		return e.Code() & 0xff
	}
	return sqlite3.SQLITE_OK
}

// broken reports whether a connection may have failed for good.
func broken(err error) bool {
	switch code(err) {
	case sqlite3.SQLITE_IOERR, sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB:
		return true
	}
	return false
}

func shortRead(err error) bool {
	e, ok := errors.AsType[*sqlite.Error](err)
	return ok && e.Code() == sqlite3.SQLITE_IOERR_SHORT_READ
}

func busy(err error) bool { return code(err) == sqlite3.SQLITE_BUSY }
