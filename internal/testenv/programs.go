package testenv

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// Program returns the path of a program in the PATH. If the program is missing, the test is
// skipped, with the name of Debian's package as the remedy.
func Program(tb testing.TB, name, debianPackage string) string {
	tb.Helper()
	Slow(tb)
	path, err := exec.LookPath(name)
	if err != nil {
		Check(tb, NotInstalled(name, debianPackage))
	}
	return path
}

// NotInstalled returns the error for a program that comes from a package of the system.
func NotInstalled(name, debianPackage string) error {
	return &MissingError{name, "install it; on Debian: apt-get install " + debianPackage}
}

// Built is a server that "make TARGET" builds into bin/. tools/servers.mk pins its version, unless a module in tools/ does.
type Built struct {
	Target  string // of make, and the name in RequireEnv
	Program string
	Tool    string // folder of that module, if any
	Module  string // that Tool requires
}

// Path returns the path of the pinned version, or a MissingError.
func (b Built) Path() (string, error) {
	root, err := Repository()
	if err != nil {
		return "", err
	}
	file, prefix := "tools/servers.mk", "bin/"+b.Program+"-"
	if b.Tool != "" {
		file, prefix = "tools/"+b.Tool+"/go.mod", b.Module+" "
	}
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		return "", err
	}
	version := regexp.MustCompile(`\s` + regexp.QuoteMeta(prefix) + `(v[^\s/]+)`).FindSubmatch(text)
	if version == nil {
		return "", fmt.Errorf("%s has no version after %q", file, prefix)
	}
	return InBin(b.Program+"-"+string(version[1])+"/"+b.Program, b.Target)
}

// InBin returns the path of a file in bin/ that "make TARGET" builds, or a MissingError.
func InBin(file, target string) (string, error) {
	root, err := Repository()
	if err != nil {
		return "", err
	}
	path := filepath.Join(root, "bin", file)
	if _, err := os.Stat(path); err != nil {
		return "", &MissingError{target, fmt.Sprintf(`run "make %s"`, target)}
	}
	return path, nil
}

// Repository returns the folder of go.work, above the one that tests run in.
func Repository() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.work")); err == nil {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", errors.New("no go.work above the working directory")
		}
		dir = parent
	}
}
