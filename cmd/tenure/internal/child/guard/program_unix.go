//go:build unix

package guard

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// defaultPath applies if PATH is not set. It is that of cron.
const defaultPath = "/usr/bin:/bin"

// FindProgram returns the file that the guard starts for a name. It searches as shells and execvp do, whereas exec.LookPath refuses
// relative entries of PATH, has no default, and reports a file that is not executable as missing.
func FindProgram(name string) (string, error) {
	if strings.Contains(name, "/") {
		return name, checkExecutable(name)
	}
	path, set := os.LookupEnv("PATH")
	if !set {
		path = defaultPath
	}
	var refused error
	for dir := range strings.SplitSeq(path, ":") {
		file := cmp.Or(dir, ".") + "/" + name
		if info, err := os.Stat(file); err != nil || info.IsDir() {
			continue
		}
		err := checkExecutable(file)
		if err == nil {
			return file, nil
		}
		refused = cmp.Or(refused, fmt.Errorf("%s: %w", file, err))
	}
	return "", cmp.Or(refused, exec.ErrNotFound)
}

func checkExecutable(file string) error {
	_, err := exec.LookPath(file)
	if lookup, ok := errors.AsType[*exec.Error](err); ok {
		return lookup.Err // callers name the program
	}
	return err
}

// execute starts a file that FindProgram has found. As under cron and flock, a script without "#!" runs in /bin/sh.
func execute(file string, args []string, attr *syscall.ProcAttr) (pid int, err error) {
	pid, err = syscall.ForkExec(file, args, attr)
	switch {
	case errors.Is(err, syscall.ENOENT):
		return 0, fmt.Errorf(`its interpreter: %w; check the "#!" line and line endings of a script, or the C library of a binary`, err)
	case !errors.Is(err, syscall.ENOEXEC):
		return pid, err
	}
	if err = checkScript(file); err != nil {
		return 0, err
	}
	const shell = "/bin/sh"
	pid, err = syscall.ForkExec(shell, append([]string{shell, "--", file}, args[1:]...), attr)
	if err != nil {
		return 0, fmt.Errorf(`a script without "#!" needs %s: %w`, shell, err)
	}
	return pid, nil
}

// checkScript refuses a binary, whose bytes a shell would take for commands. As in bash, only the first line counts, because a script
// may end in an archive.
func checkScript(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // only read
	head, err := io.ReadAll(io.LimitReader(f, 128))
	if line, _, _ := bytes.Cut(head, []byte("\n")); bytes.Contains(line, []byte{0}) {
		return fmt.Errorf("%w: the binary is for another processor or system, or is damaged", syscall.ENOEXEC)
	}
	return err
}
