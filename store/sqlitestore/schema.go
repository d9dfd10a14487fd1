package sqlitestore

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/tenure-go/tenure/store"
)

const (
	applicationID = 0x54656e75 // "Tenu"
	formatVersion = 1
)

// Keys and values are blobs, so SQLite compares keys byte by byte and does not interpret them.
// A deletion in the log has created = 0.
const schema = `
CREATE TABLE state (
	id        INTEGER PRIMARY KEY CHECK (id = 1),
	revision  INTEGER NOT NULL, -- of the last write
	compacted INTEGER NOT NULL, -- up to which the log is gone
	lease     INTEGER NOT NULL, -- the last lease id given by a release that counted them
	logged    INTEGER NOT NULL, -- bytes of keys and values in the log
	clock     TEXT    NOT NULL, -- by which leases expire
	adoption  INTEGER NOT NULL  -- how often the clock has changed
);
CREATE TABLE leases (
	id      INTEGER PRIMARY KEY,
	ttl     INTEGER NOT NULL,
	expires INTEGER NOT NULL
);
CREATE INDEX leases_expires ON leases (expires);
CREATE TABLE entries (
	key      BLOB PRIMARY KEY,
	value    BLOB    NOT NULL,
	created  INTEGER NOT NULL,
	modified INTEGER NOT NULL,
	lease    INTEGER NOT NULL
) WITHOUT ROWID;
CREATE INDEX entries_lease ON entries (lease) WHERE lease <> 0;
CREATE TABLE log (
	revision INTEGER NOT NULL,
	n        INTEGER NOT NULL,
	key      BLOB    NOT NULL,
	value    BLOB    NOT NULL,
	created  INTEGER NOT NULL,
	lease    INTEGER NOT NULL,
	PRIMARY KEY (revision, n)
) WITHOUT ROWID;
`

// prepareFile creates the schema in an empty file, and rejects a file that belongs to another program or a newer release. It is called for
// a file without a WAL. Normally no process has such a file open. If a process does, the WAL was deleted while in use, and the file stays
// locked until that process repairs it.
//
// prepareFile never waits for a lock, because two processes that each held a lock could deadlock.
func (s *Store) prepareFile() (err error) {
	c, err := dial(s.path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.close()) }()
	if err := s.writable(c); err != nil { // check first, because locking a read-only file would fail too
		return err
	}
	if err := c.script("PRAGMA locking_mode = EXCLUSIVE;" + settings); err != nil { // locking_mode must be set first
		return err
	}
	empty, err := s.recognizeInTx(c)
	if err != nil {
		return err
	}
	if empty {
		// Create the schema in one transaction before switching to WAL mode, so that a crash leaves the file either empty or complete.
		err = s.exclusive(c, func() error {
			empty, err := s.recognize(c)
			if err == nil && empty {
				err = s.build(c)
			}
			return err
		})
	}
	if err != nil {
		return err
	}
	return s.walMode(c)
}

// exclusive runs fn in a transaction that also locks out readers. Until the file is in WAL mode, a reader could make COMMIT fail.
func (s *Store) exclusive(c *conn, fn func() error) error {
	if _, err := c.exec("BEGIN EXCLUSIVE"); err != nil {
		return err
	}
	err := fn()
	if err == nil {
		_, err = c.exec("COMMIT")
	}
	if err != nil {
		c.rollback()
	}
	return err
}

// recognizeInTx checks the file's format (see recognize) in a read transaction, to get a consistent view in case another process is
// creating the schema.
func (s *Store) recognizeInTx(c *conn) (empty bool, err error) {
	if _, err := c.exec("BEGIN"); err != nil {
		return false, err
	}
	defer c.rollback()
	return s.recognize(c)
}

// recognize reports whether the database is empty, and fails if it belongs to another program
// or a newer format.
func (s *Store) recognize(c *conn) (empty bool, err error) {
	var n [3]int64
	for i, sql := range []string{"PRAGMA application_id", "PRAGMA user_version", "SELECT count(*) FROM sqlite_schema"} {
		n[i], err = c.number(sql)
		if err != nil {
			return false, err
		}
	}
	app, version, tables := n[0], n[1], n[2]
	switch {
	case app == 0 && version == 0 && tables == 0:
		return true, nil
	case app != applicationID:
		return false, s.unmarked(c, app)
	case version > formatVersion:
		return false, fmt.Errorf("%w: sqlite file %s: was written in format %d by a newer version, but this version reads format %d; upgrade this program",
			store.ErrUnsupported, s.path, version, formatVersion)
	}
	return false, nil
}

// unmarked returns the error for a database whose application ID, app, is not ours. Usually it belongs to another program. But a store
// that was restored from SQLite's ".dump" has lost its ID too, and choosing another path would discard its data.
func (s *Store) unmarked(c *conn, app int64) error {
	const (
		countOurs = "SELECT count(*) FROM sqlite_schema WHERE name IN ('state', 'leases', 'leases_expires', 'entries', 'entries_lease', 'log')"
		all       = 6
	)
	ours, err := c.number(countOurs)
	switch {
	case err != nil:
		return err
	case app == 0 && ours == all:
		return fmt.Errorf("%w: sqlite file %s: has the tables of a store but no application id, as after a restore from .dump; "+
			"run this on the file with sqlite3: %s", store.ErrInvalid, s.path, markFile())
	}
	return fmt.Errorf("%w: sqlite file %s: is the database of another program (application id %#x); choose another path",
		store.ErrInvalid, s.path, app)
}

// markFile returns the statements that mark a database as a store in the current format.
func markFile() string {
	return fmt.Sprintf("PRAGMA application_id = %d; PRAGMA user_version = %d;", applicationID, formatVersion)
}

// writable returns an error if the file is not writable. SQLite silently opens such a file read-only, and would not fail until the first
// write.
func (s *Store) writable(c *conn) error {
	ro, ok := c.raw.(interface {
		IsReadOnly(schema string) (bool, error)
	})
	if !ok {
		return nil
	}
	readOnly, err := ro.IsReadOnly("main")
	if err == nil && readOnly {
		err = fmt.Errorf("%w: sqlite file %s: %s%w",
			ErrUnusable, s.path, notWritten, fs.ErrPermission)
	}
	return s.fail(err)
}

func (s *Store) stateless() error {
	return fmt.Errorf("%w: sqlite file %s: is corrupt: its state is missing", ErrUnusable, s.path)
}

func (s *Store) build(c *conn) error {
	if err := c.script(markFile()); err != nil {
		return err
	}
	if err := c.script(schema); err != nil {
		return err
	}
	// The file format has a counter for lease IDs. It starts at a random number, so that no ID from it collides with another file's.
	if _, err := c.exec("INSERT INTO state VALUES (1, 0, 0, ?, 0, ?, 0)", randomLease(), s.clock.id()); err != nil {
		return err
	}
	return s.nameClock(c)
}

func (s *Store) walMode(c *conn) error {
	row, err := c.first("PRAGMA journal_mode = WAL")
	var mode string
	if err == nil && len(row) == 1 {
		mode, _ = row[0].(string)
	}
	if err == nil && mode != "wal" {
		err = fmt.Errorf("%w: sqlite file %s: its file system cannot share memory between processes (journal mode %q); use a local disk",
			store.ErrUnsupported, s.path, mode)
	}
	return err
}
