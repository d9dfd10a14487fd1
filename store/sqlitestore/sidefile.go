package sqlitestore

import (
	"errors"
	"io/fs"
	"os"
)

// errLink is returned for an auxiliary file that is unsafe to open. Root may use a store in a directory that a service account owns. If
// that account replaces a file such as -bell with a link to /etc/passwd, root must not write to it. So these files are opened without
// following links, and their mode and owner are set through the descriptor.

var errLink = errors.New("is a link or a special file, which the store does not open; remove it")

// openSide opens an existing regular file beside the database.
func (s *Store) openSide(suffix string, flag int) (*os.File, error) {
	path := s.path + suffix
	refused := &fs.PathError{Op: "open", Path: path, Err: errLink}
	f, err := os.OpenFile(path, flag|noFollow, 0)
	if err != nil {
		if info, statErr := os.Lstat(path); statErr == nil && !info.Mode().IsRegular() {
			return nil, refused
		}
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && (!info.Mode().IsRegular() || foreignHardLink(info, s.path)) {
		err = refused
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// createSide creates a file beside the database, with the mode and owner of db, so that the same
// users may write it. It fails if the name exists, even as a dangling link. If db is nil, the file gets the mode of a new database.
func (s *Store) createSide(suffix string, db os.FileInfo) (*os.File, error) {
	f, err := os.OpenFile(s.path+suffix, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil || db == nil {
		return f, err
	}
	if err := f.Chmod(db.Mode().Perm()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	copyOwner(f, db)
	return f, nil
}

// openOrCreateSide opens the auxiliary file with the given suffix for writing, creating it if necessary.
func (s *Store) openOrCreateSide(suffix string) (*os.File, error) {
	db, err := os.Stat(s.path)
	if err != nil {
		return nil, err
	}
	f, err := s.createSide(suffix, db)
	if errors.Is(err, fs.ErrExist) {
		return s.openSide(suffix, os.O_WRONLY)
	}
	return f, err
}
