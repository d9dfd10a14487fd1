//go:build unix

package child

import (
	"errors"
	"os"
	"strconv"
	"syscall"
)

// discardScript starts cat on descriptor 3, and does not wait for it. cat needs far less memory than a copy of this program.
const discardScript = `command -v cat && { cat <&3 3<&- & }`

// discard starts a process that reads a pipe until its last writer has closed it. A goroutine could not do that, because the writer may
// outlive this process. The reader is an orphan in a session of its own, so a subreaper must call guard.ReapOrphans later.
func discard(pipe *os.File) error {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { _ = null.Close() }() // the reader has its own copy
	files := []*os.File{null, null, null, pipe}
	for highest := highestDescriptor(); len(files) <= highest; {
		files = append(files, nil) // closes an inherited descriptor, which may hold a lock of flock(1)
	}
	path := "/usr/bin:/bin:" + os.Getenv("PATH")
	shell, err := os.StartProcess("/bin/sh", []string{"sh", "-c", discardScript}, &os.ProcAttr{
		Dir: "/", Env: []string{"PATH=" + path}, Files: files, Sys: &syscall.SysProcAttr{Setsid: true},
	})
	if err != nil {
		return err
	}
	if state, _ := shell.Wait(); state != nil && !state.Success() { // guard.ReapOrphans may have come first
		return errors.New("cannot start cat")
	}
	return nil
}

// highestDescriptor returns the highest open descriptor of this process, or 0 if the system lists none.
func highestDescriptor() (highest int) {
	entries, _ := os.ReadDir("/dev/fd")
	for _, e := range entries {
		fd, _ := strconv.Atoi(e.Name())
		highest = max(highest, fd)
	}
	return highest
}
