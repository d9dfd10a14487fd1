package sqlitestore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/tenure-go/tenure/store"
)

// creating prevents two Opens in one process from making a new file at the same time. Closing
// any descriptor of a file releases all locks of this process on it, including those of SQLite.
// So nothing in this package opens the database file itself once it exists.
var creating sync.Mutex

// locate returns the absolute path of the file without symbolic links, even if there is no file
// yet.
func locate(path string) (string, error) {
	if path == "" {
		return "", fmt.Errorf("%w: sqlite: the path of the file is empty; name one, such as /var/lib/app/tenure.db", store.ErrInvalid)
	}
	abs, err := filepath.Abs(path)
	if err != nil {
		return "", fmt.Errorf("%w: sqlite file %s: %w", store.ErrInvalid, path, err)
	}
	folder, err := filepath.EvalSymlinks(filepath.Dir(abs))
	if errors.Is(err, fs.ErrNotExist) {
		// The text of err would only repeat the cause.
		return "", fmt.Errorf("%w: sqlite file %s: its folder does not exist; make it first%.0w", store.ErrInvalid, abs, err)
	}
	if err == nil {
		_, err = os.Stat(folder + string(filepath.Separator)) // fails when it is no folder
	}
	if err != nil {
		return "", fmt.Errorf("%w: sqlite file %s: its folder cannot be used; name another: %w", store.ErrInvalid, abs, err)
	}
	abs = filepath.Join(folder, filepath.Base(abs))
	if info, err := os.Lstat(abs); errors.Is(err, fs.ErrNotExist) || err == nil && info.Mode().IsRegular() {
		return abs, nil
	}
	return settle(abs)
}

// create makes the file, unless the name is taken. Logs without a database belong to one that
// was removed, so it removes them.
func create(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return nil
	}
	creating.Lock()
	defer creating.Unlock()
	unlock, ok := lockFolder(filepath.Dir(path))
	if !ok {
		return errAgain
	}
	defer unlock()
	if _, err := os.Lstat(path); err == nil {
		return nil
	}
	for _, suffix := range suffixes[1:] {
		if err := remove(path + suffix); err != nil {
			return fmt.Errorf("%w: sqlite file %s: a log without a database lies beside it and cannot be removed; "+
				"let this user write the folder: %w", kindOf(err), path, err)
		}
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist): // another process was first
		return nil
	case diskFull(err):
		return fmt.Errorf("%w: sqlite file %s: %s%w", kindOf(err), path, makeRoom, err)
	case err != nil:
		return fmt.Errorf("%w: sqlite file %s: cannot be made; let this user write the folder, or choose another path: %w",
			kindOf(err), path, err)
	}
	return f.Close()
}

// remove removes a file, unless it is gone already.
func remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().Type() == fs.ModeSymlink
}

// settle follows a symbolic link, and checks that it leads to a regular file.
func settle(path string) (string, error) {
	file, err := filepath.EvalSymlinks(path)
	if errors.Is(err, fs.ErrPermission) {
		return "", fmt.Errorf("%w: sqlite file %s: cannot be reached; let this user enter its folder: %w", kindOf(err), path, err)
	}
	if err != nil {
		return "", fmt.Errorf("%w: sqlite file %s: leads nowhere; check the path, its links and its mounts: %w", store.ErrInvalid, path, err)
	}
	info, err := os.Stat(file)
	switch {
	case err != nil:
		return "", fmt.Errorf("%w: sqlite file %s: %w", kindOf(err), path, err)
	case info.IsDir():
		return "", fmt.Errorf("%w: sqlite file %s: is a folder; name a file inside it", store.ErrInvalid, path)
	case !info.Mode().IsRegular():
		return "", fmt.Errorf("%w: sqlite file %s: is no regular file (%s); choose another path", store.ErrInvalid, path, info.Mode().Type())
	}
	return file, nil
}
