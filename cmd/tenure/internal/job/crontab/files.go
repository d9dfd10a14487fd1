package crontab

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/host/smallfile"
)

// source is a file and its content.
type source struct {
	name    string
	data    []byte
	skipped string // why this directory entry is skipped, or ""
	doubt   string // why this directory entry may not be meant to run, or ""
	mode    os.FileMode
}

// Read parses the crontab at path, which may be a file or a directory of crontabs. If there are bad lines, the error is a *RefusedError.
func Read(path string, s Settings) (*Table, error) {
	files, err := load(path)
	if err != nil {
		return nil, err
	}
	warnings, refused := otherWriters(path, files)
	if refused != nil {
		return nil, &RefusedError{refused}
	}
	table, err := parseFiles(files, s)
	if err != nil {
		return nil, err
	}
	table.Warnings = append(warnings, table.Warnings...)
	return table, nil
}

// Fingerprint returns a hash that changes whenever the input of Read changes. For a pipe it returns a constant, because reading would
// consume the data.
func Fingerprint(path string) (string, error) {
	if info, err := os.Stat(path); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
		return "pipe", nil
	}
	files, err := load(path)
	if err != nil {
		return "", err
	}
	var parts []string
	for _, f := range files {
		parts = append(parts, f.name, f.skipped, fmt.Sprint(f.mode, len(f.data)), string(f.data))
	}
	return identity(parts), nil
}

// document matches the names of files that are clearly not crontabs. It doesn't match .txt in general, because of names like crontab.txt.
var document = lazyRegexp(`^README|(?i)^(readme|licen[cs]e|copying|changelog|(code)?owners|makefile|dockerfile)(\.txt)?$|\.(md|markdown|rst|adoc|html|pdf|json|ya?ml)$`)

// leftover matches the names of backup files left by editors, users and package managers.
var leftover = lazyRegexp(`(?i)^#|(~|,v|\.(bak|backup|old|orig|rej|save|swp|tmp|disabled|(dpkg|ucf|apk)-\w+|(rpm|pac)(new|save|orig)))$`)

// plainName matches the names that Debian's cron accepts in /etc/cron.d, also with an extension that is usual for a crontab.
var plainName = lazyRegexp(`^[\w-]+$|\.(cron|crontab|tab|txt)$`)

// load reads the file at path or, if path is a directory, the crontabs in it, sorted by name.
func load(path string) (files []source, err error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		f := source{name: path}
		if err == nil {
			f.mode = info.Mode()
		}
		f.data, err = smallfile.Head(path, MaxSize+1)
		return []source{f}, unreadable(path, err)
	}
	// Kubernetes updates a ConfigMap by swapping this symlink. Resolve it once, so that all files come from the same version.
	folder, err := filepath.EvalSymlinks(filepath.Join(path, "..data"))
	if err != nil {
		folder, err = path, nil
	}
	entries := map[string]string{} // maps each name to the path to read
	for _, dir := range slices.Compact([]string{folder, path}) {
		list, err := os.ReadDir(dir)
		if err != nil {
			return nil, unreadable(path, err)
		}
		for _, e := range list {
			file := filepath.Join(dir, e.Name())
			target, _ := os.Readlink(file) // "" unless the file is a symlink
			if e.Name()[0] != '.' && (dir == folder || !strings.HasPrefix(target, "..data/")) {
				entries[e.Name()] = file
			}
		}
	}
	left := MaxSize
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		f := source{name: filepath.Join(path, name)}
		switch info, err := os.Stat(entries[name]); {
		case leftover().MatchString(name), document().MatchString(name):
			f.skipped = "its name suggests a backup or a document; rename it if it is a crontab"
		case err == nil && !info.Mode().IsRegular():
			f.skipped = "it is not a regular file; put each crontab directly in the directory"
		case err == nil && foreignEntry(path, entries[name], info) != "":
			f.skipped = foreignEntry(path, entries[name], info) + "; make it owned and writable only by root"
		default:
			if err == nil {
				f.mode = info.Mode()
			}
			if !plainName().MatchString(name) {
				f.doubt = `its jobs run here, but Debian's cron would skip a file with this name; ` +
					`to switch it off, end the name with ".disabled", and to keep it, use only letters, digits, - and _`
			}
			f.data, err = smallfile.Head(entries[name], left+1)
			if err != nil {
				return nil, unreadable(f.name, err)
			}
		}
		left -= len(f.data)
		if left < 0 || len(files) == MaxJobs {
			return nil, fmt.Errorf("%s: the directory has more than %d bytes or %d files, the crontab limits; keep only crontabs in it", cli.Plain(path), MaxSize, MaxJobs)
		}
		files = append(files, f)
	}
	if folder != path {
		_, err = os.Stat(folder) // fail if Kubernetes deleted this version while we listed it
	}
	return files, unreadable(path, err)
}

// unreadable wraps err with the crontab's file name. It returns nil if err is nil.
func unreadable(file string, err error) error {
	if err == nil {
		return nil
	}
	if path, ok := errors.AsType[*os.PathError](err); ok {
		err = path.Err
	}
	return fmt.Errorf("cannot read the crontab %s: %w", cli.Plain(file), err)
}
