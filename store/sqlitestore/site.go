package sqlitestore

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// A store's files may be removed, replaced or restored while processes are using them. SQLite would keep using the files that it has open
// while other processes use the new ones, which would mean two stores and two leaders. So every transaction checks that its connection's
// files are still the ones at the path. If they are not, the connection is replaced:
//
//	at the path there is          the connection
//	the same three files          stays in use
//	no database                   is closed; the first process to notice creates a new database
//	a different database          is closed; if the old WAL is still there, it is removed, because
//	                              SQLite would replay it into the new database
//	the same database, but a      replaces the database with a copy of everything it can see, and is
//	different or missing WAL      closed; all processes then find a different database
//
// Files are created or removed only under the exclusive directory lock. Opening a connection takes that lock in shared mode.

// fileSet identifies the three files of a database, in this order: the main file, the write-ahead log (WAL), and the WAL index.
type fileSet [3]os.FileInfo

var suffixes = [3]string{"", "-wal", "-shm"}

// statFiles returns the files that are currently at s.path. A missing file is nil.
func (s *Store) statFiles() (at fileSet, err error) {
	for i, suffix := range suffixes {
		info, err := os.Stat(s.path + suffix)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return at, s.fail(err)
		}
		if err == nil {
			at[i] = info
		}
	}
	return at, nil
}

func same(a, b os.FileInfo) bool { return a != nil && b != nil && os.SameFile(a, b) }

func (a fileSet) same(b fileSet) bool {
	return same(a[0], b[0]) && same(a[1], b[1]) && same(a[2], b[2])
}

// empty reports whether the main file exists and has size zero.
func (a fileSet) empty() bool { return a[0] != nil && a[0].Size() == 0 }

// errMoved means that the files that a connection has open are no longer the ones at the store's path.
var errMoved = errors.New("the file was removed or replaced while in use")

func (s *Store) inPlace(c *conn) error {
	now, err := s.statFiles()
	if err == nil && !now.same(c.fileSet) {
		err = errMoved
	}
	return err
}

// numberDatabase sets c.database to a number that increases each time the handle opens a different database file. Comparing inodes is safe
// here, because a connection keeps the current file open, so its inode cannot be reused.
func (s *Store) numberDatabase(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !same(s.last[0], c.fileSet[0]) {
		s.databases++
		s.former, s.latest = max(s.former, s.latest), 0
	}
	s.last = c.fileSet
	c.database = s.databases
}

// forgetLog forgets the inodes of the -wal and -shm files. It is called before closing what may be the last connection that has them open.
// The file system could then reuse the inodes for a new WAL, which removeStaleLog would mistake for the old one and delete.
func (s *Store) forgetLog() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last = fileSet{s.last[0]}
}

// saw records a revision that the handle may have returned to a caller.
func (s *Store) saw(revision int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.latest = max(s.latest, revision)
}

// abandon closes a connection whose files were removed or replaced. It first rescues the data or removes the stale WAL, if necessary.
func (s *Store) abandon(c *conn) error {
	unlock, ok := lockFolder(filepath.Dir(s.path))
	if !ok {
		return errAgain
	}
	defer unlock()
	now, err := s.statFiles()
	switch {
	case err != nil:
	case same(now[0], c.fileSet[0]) && !now.same(c.fileSet):
		err = s.rescue(c)
	case now.inherits(c.fileSet):
		err = s.removeLog(now, c.fileSet)
	}
	if err != nil {
		return s.fail(err)
	}
	s.mu.Lock()
	if c.database == s.databases {
		s.last = fileSet{}
	}
	s.mu.Unlock()
	return s.fail(s.closeConn(c))
}

// checkIdleConns closes any idle connections whose files were removed or replaced, after rescuing their data if necessary.
//
// If the WAL is removed while a connection is opening, SQLite creates an empty WAL, but the index still describes the old one. The next
// connection then finds all three files, and fails by reading past the end of the WAL. An idle connection that still has the old WAL open
// can repair this by replacing the database with a copy.
func (s *Store) checkIdleConns() (err error) {
	for _, pool := range s.pools() {
		for range cap(pool) {
			select {
			case c := <-pool:
				if c != nil && !s.readOnly && errors.Is(s.inPlace(c), errMoved) {
					if left := s.abandon(c); left == nil {
						c = nil
					} else {
						err = errors.Join(err, left)
					}
				}
				pool <- c
			default: // in use
			}
		}
	}
	return err
}

// inherits reports whether the receiver is a different database from the argument former, but still has that database's -wal or -shm file
// next to it.
func (a fileSet) inherits(former fileSet) bool {
	return a[0] != nil && former[0] != nil && !same(a[0], former[0]) && (same(a[1], former[1]) || same(a[2], former[2]))
}

// removeStaleLog removes the former database's -wal and -shm files, so that SQLite doesn't apply them to the database that replaced it. On
// success it returns errAgain, to make the caller start over.
func (s *Store) removeStaleLog(former fileSet) error {
	unlock, ok := lockFolder(filepath.Dir(s.path))
	if !ok {
		return errAgain
	}
	defer unlock()
	now, err := s.statFiles()
	if err == nil && now.inherits(former) {
		err = s.removeLog(now, former)
	}
	if err != nil {
		return s.fail(err)
	}
	return errAgain
}

func (s *Store) removeLog(now, former fileSet) (err error) {
	for i := 1; i < len(now); i++ {
		if same(now[i], former[i]) {
			err = errors.Join(err, remove(s.path+suffixes[i]))
		}
	}
	return err
}

// closeConn closes c. When the last connection to a database closes, SQLite deletes the WAL by name. If the files were replaced, that name
// may belong to another database, so closeConn disables the deletion.
func (s *Store) closeConn(c *conn) error {
	if s.claim.forbidsClose() {
		return nil
	}
	keeper, ok := c.raw.(interface {
		FileControlPersistWAL(schema string, mode int) (int, error)
	})
	if ok && s.inPlace(c) != nil {
		_, _ = keeper.FileControlPersistWAL("main", 1) // best effort: an in-memory database has no WAL
	}
	return c.close()
}

// rescue recovers from a deleted WAL. c still has the WAL open, so rescue replaces the database with a copy of everything that c sees.
func (s *Store) rescue(c *conn) error {
	const copySuffix = "-copy"
	copied := s.path + copySuffix
	if err := remove(copied); err != nil {
		return err
	}
	image, err := c.image()
	if err != nil {
		return fmt.Errorf("its log was removed while in use, and no copy could be made: %w", err)
	}
	f, err := s.createSide(copySuffix, c.fileSet[0])
	if err != nil {
		return err
	}
	_, err = f.Write(image)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	for _, suffix := range suffixes[1:] {
		if err := remove(s.path + suffix); err != nil {
			return err
		}
	}
	return os.Rename(copied, s.path)
}

// image returns the contents of a standalone database file with everything that c sees. It makes the copy in memory, because VACUUM INTO a
// file would follow a symbolic link. Serializing c directly is not safe, because SQLite silently returns zeros for a page that it cannot
// read.
func (c *conn) image() (data []byte, err error) {
	name := "/" + rand.Text() // a leading slash lets other connections in this process open the same memdb
	memory, err := dialAs(name, "vfs=memdb")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, memory.close()) }()
	if _, err := c.exec("VACUUM INTO ?", "file:"+name+"?vfs=memdb"); err != nil {
		return nil, err
	}
	raw, ok := memory.raw.(interface{ Serialize() ([]byte, error) })
	if !ok {
		return nil, errors.New("this version of modernc.org/sqlite cannot serialize a database")
	}
	return raw.Serialize()
}
