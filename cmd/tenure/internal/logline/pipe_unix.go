//go:build unix

package logline

import (
	"os"

	"golang.org/x/sys/unix"
)

// ReleasePipe replaces standard error with the null device if a reader may wait for its end. A file, a terminal and the journal
// still get the later lines.
func ReleasePipe() error {
	info, err := os.Stderr.Stat()
	if err != nil || info.Mode()&(os.ModeNamedPipe|os.ModeSocket) == 0 || inJournal() { // the pipes of Node are sockets
		return err
	}
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { _ = null.Close() }() // standard error is a copy
	return unix.Dup2(int(null.Fd()), unix.Stderr)
}
