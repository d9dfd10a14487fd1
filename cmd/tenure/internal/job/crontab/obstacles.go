package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellwords"
)

var (
	// shellWords are the keywords and builtins of common shells that can start a command.
	shellWords = strings.Fields(`. : [ [[ { ! alias builtin case cd command declare echo eval exec exit export false for function hash if
		kill let local printf pushd pwd read readonly set shopt source test time trap true type typeset ulimit umask unset until wait while`)
	usualShell = regexp.MustCompile(`^(a|ba|da)?sh$`)
	// plainWord matches a word that the shell doesn't expand.
	plainWord = lazyRegexp(`^[\pL\pN_./][\pL\pN_./+@:, -]*$`)
	// outputFile captures the absolute path to which a line's first command redirects its output. It doesn't match if anything before the
	// redirection is quoted.
	outputFile = regexp.MustCompile("^[^'\"`\\\\#;&|(]*>\\s*(/[\\w./-]+)(\\s|$)")
)

// Obstacles returns the reasons why jobs or their hooks cannot start on this host. It reports only problems that are certain without
// running anything, so it checks just the shell, the working directory, and each command up to its first program.
func (t *Table) Obstacles() (found []Problem) {
	for i := range t.Jobs {
		j := &t.Jobs[i]
		err := j.obstacle()
		if err != nil {
			found = append(found, Problem{j.File, j.Line, "the job cannot start on this host: " + err.Error()})
		}
		for _, h := range [][2]string{{"--on-failure", j.OnFailure}, {"--on-success", j.OnSuccess}, {"--on-missed", j.OnMissed}} {
			hook := *j
			hook.Command = h[1]
			if hook.Command == "" {
				continue
			}
			if own := hook.obstacle(); own != nil && (err == nil || own.Error() != err.Error()) {
				found = append(found, Problem{j.File, j.Line, h[0] + " cannot start on this host: " + own.Error()})
			}
		}
	}
	return found
}

// obstacle returns the first reason why the job cannot start, or nil.
func (j *Job) obstacle() error {
	dir, err := j.startFolder()
	if err != nil {
		return err
	}
	if err := j.runnable(dir, j.Shell(), os.Getenv("PATH")); err != nil {
		return fmt.Errorf("its shell: %w", err)
	}
	if !j.isPredictable() {
		return nil
	}
	if m := outputFile.FindStringSubmatch(j.Command); m != nil {
		if err := j.usable("folder", dir, filepath.Dir(m[1])); err != nil {
			return fmt.Errorf("its output: %w", err)
		}
	}
	hasFallback := strings.Contains(j.Command, "||")
	commands, _ := shellwords.Split(j.Command)
	for _, words := range commands {
		words = trimExecAndAssignments(words)
		changesFolder := len(words) > 1 && words[0] == "cd" && plainWord().MatchString(words[1])
		if !changesFolder || hasFallback {
			return j.programObstacle(dir, words)
		}
		if err := j.usable("folder", dir, words[1]); err != nil {
			return err
		}
		dir = within(dir, words[1])
	}
	return nil
}

// startFolder returns the directory in which the job's shell starts.
func (j *Job) startFolder() (string, error) {
	switch home, _ := j.Variable("HOME"); {
	case home != "":
		if err := j.usable("folder", ".", home); err != nil {
			return "", fmt.Errorf("HOME: %w", err)
		}
		return home, nil
	case j.User == nil:
		return ".", nil
	case j.usable("folder", "/", j.User.Home) == nil:
		return j.User.Home, nil
	}
	return "/", nil
}

// isPredictable reports whether the command's text is enough to tell which program the shell will run first.
func (j *Job) isPredictable() bool {
	startUp, _ := j.Variable("BASH_ENV")
	hasStartUpFile := cmp.Or(startUp, os.Getenv("BASH_ENV")) != "" // a startup file could change the directory or PATH, or define functions
	inSubshell, definesFunction := strings.HasPrefix(j.Command, "("), strings.Contains(j.Command, "()")
	return usualShell.MatchString(filepath.Base(j.Shell())) && !hasStartUpFile && !inSubshell && !definesFunction
}

// trimExecAndAssignments strips leading "exec" and variable assignments. It keeps an assignment to PATH, which affects how the program is
// found.
func trimExecAndAssignments(words []string) []string {
	for len(words) > 1 && (words[0] == "exec" || assignment.MatchString(words[0]) && !strings.HasPrefix(words[0], "PATH=")) {
		words = words[1:]
	}
	return words
}

// programObstacle checks that a simple command's program can be run and, if it is an interpreter, that its script exists. Shell builtins
// and words that need expansion are not checked.
func (j *Job) programObstacle(dir string, words []string) error {
	program, args := words[0], words[1:]
	if !plainWord().MatchString(program) || slices.Contains(shellWords, program) {
		return nil
	}
	path, _ := j.Variable("PATH")
	if err := j.runnable(dir, program, cmp.Or(path, os.Getenv("PATH"))); err != nil {
		return err
	}
	runsScript := len(args) > 0 && interpreter.MatchString(filepath.Base(program)) && script.MatchString(args[0])
	if runsScript && filepath.IsAbs(args[0]) {
		return j.usable("script", dir, args[0])
	}
	return nil
}

var interpreter = regexp.MustCompile(`^((ba|da|z)?sh|python[\d.]*|php[\d.]*|node|ruby|perl)$`)

// runnable looks up a program as a shell would, and returns an error if the job cannot run it.
func (j *Job) runnable(dir, name, path string) error {
	if strings.Contains(name, "/") {
		return j.usable("program", dir, name)
	}
	if path == "" || slices.ContainsFunc(filepath.SplitList(path), func(in string) bool { return j.usable("program", dir, filepath.Join(in, name)) == nil }) {
		return nil // found, or PATH is empty and the shell's default is unknown
	}
	return fmt.Errorf("PATH has no program %q; install it, use its full path, or, if it is a user name, create the user", name)
}

// usable checks that a file of the given kind ("folder", "program" or "script") exists. For a directory or program, it also checks that the
// job's user has execute permission.
func (j *Job) usable(kind, dir, name string) error {
	file := within(dir, name)
	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrPermission):
	case err != nil || info.IsDir() != (kind == "folder"):
		return fmt.Errorf("there is no %s %q", kind, name)
	case kind == "script" || mayExecute(file, info, j.User):
		return nil
	}
	return fmt.Errorf("the job's user does not have permission to use the %s %q; check its owner and mode", kind, name)
}

func within(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}
