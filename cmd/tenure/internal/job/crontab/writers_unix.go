//go:build unix

package crontab

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// Anyone who can modify root's crontab can run commands as root. So root refuses a crontab that every user can change. In a directory of
// root's, it also skips each file that Debian's cron skips for its owner or mode. Otherwise it only warns, because a crontab in a source
// checkout or a bind mount often belongs to one other user on purpose.

// maxLinks is the maximum number of symbolic links to follow, which guards against loops.
const maxLinks = 40

// foreignEntry says why root must skip a file in the crontab directory dir, or returns "".
func foreignEntry(dir, file string, info fs.FileInfo) string {
	why := writers(file, info, false)
	if why == "" || os.Geteuid() != 0 {
		return ""
	}
	if parent, err := os.Stat(dir); err == nil && owner(parent) != 0 {
		return ""
	}
	return why
}

// otherWriters returns a problem for each of the files that a user other than root can change. It adds another if path is a directory to
// which such a user can add a crontab. There are no problems unless this process runs as root.
func otherWriters(path string, files []source) (warnings, refused []Problem) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	check := func(file, action string) {
		why, public := exposure(file)
		problem := Problem{file, 0, fmt.Sprintf(
			"another user can %s and so run commands as root, because %s; make it owned and writable only by root, or run tenure cron as another user", action, why)}
		if public {
			refused = append(refused, problem)
		} else if why != "" {
			warnings = append(warnings, problem)
		}
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		check(path, "add a crontab")
	}
	for _, f := range files {
		if f.skipped == "" {
			check(f.name, "change this crontab")
		}
	}
	return warnings, refused
}

// exposure explains how a user other than root could modify or replace the file at path, or returns "" if no such user can. It resolves the
// path one component at a time, as the kernel does, because any directory or link along the way could be used to redirect the path. If
// there are several reasons, it returns the one closest to the file, but prefers one that applies to every user. The result public reports that.
func exposure(path string) (why string, public bool) {
	if !filepath.IsAbs(path) {
		dir, err := os.Getwd()
		if err != nil {
			return "", false
		}
		path = dir + "/" + path // not Join, which would clean away "link/.."
	}
	at, rest := "/", strings.Split(path, "/")
	for links := 0; len(rest) > 0 && links <= maxLinks; {
		next := filepath.Join(at, rest[0])
		rest = rest[1:]
		info, err := os.Lstat(next)
		if err != nil || info.Mode()&fs.ModeDevice != 0 { // for example /dev/null, or /dev/stdin as a pipe
			return why, public
		}
		if info.Mode().Type() != fs.ModeSymlink {
			at = next
			// In a sticky directory such as /tmp, others can add entries, but cannot replace those of root.
			passing := len(rest) > 0 && strings.Trim(strings.Join(rest, ""), ".") != ""
			sticky := info.Mode()&fs.ModeSticky != 0
			reason := writers(at, info, passing && sticky)
			if open := reason != "" && info.Mode()&0o002 != 0 && !sticky && (info.IsDir() || info.Mode().IsRegular()); open || reason != "" && !public {
				why, public = reason, open
			}
			continue
		}
		// A link's owner matters only in a sticky directory, where the owner can replace the link.
		if dir, err := os.Lstat(at); err == nil && owner(info) != 0 && dir.Mode()&fs.ModeSticky != 0 && writers(at, dir, false) != "" && !public {
			why = belongsTo(next, info)
		}
		target, err := os.Readlink(next)
		if err != nil {
			return why, public
		}
		if filepath.IsAbs(target) {
			at = "/"
		}
		rest = append(strings.Split(target, "/"), rest...)
		links++
	}
	return why, public
}

// writers describes who other than root can write to a file or directory, or returns "". Group 0 counts as root.
func writers(path string, info fs.FileInfo, onlyOwner bool) string {
	stat, ok := info.Sys().(*syscall.Stat_t)
	var who string
	switch {
	case !ok:
		return ""
	case info.Mode()&0o002 != 0 && !onlyOwner:
		who = "every user"
	case stat.Uid != 0:
		return belongsTo(path, info)
	case onlyOwner:
		return ""
	case info.Mode()&0o020 == 0:
		return ""
	case hasACL(path): // with an ACL, the group bits are the ACL mask
		who = "the users in its ACL"
	case stat.Gid != 0:
		who = fmt.Sprint("group ", stat.Gid)
	}
	if who == "" || readOnlyVolume(path, stat) {
		return ""
	}
	return fmt.Sprintf("%s is writable by %s (mode %04o)", cli.Plain(path), who, stat.Mode&0o7777)
}

func belongsTo(path string, info fs.FileInfo) string {
	return fmt.Sprintf("%s belongs to user %d", cli.Plain(path), owner(info))
}

func owner(info fs.FileInfo) uint32 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Uid
	}
	return 0
}

// readOnlyVolume reports whether path is a read-only mount point, or is inside a read-only ConfigMap or Secret, whose directory Kubernetes
// creates with mode 0777. It is not enough that path is read-only for this process: under ProtectSystem=strict all files are, but other
// users can still write to them.
func readOnlyVolume(path string, stat *syscall.Stat_t) bool {
	if !errors.Is(syscall.Access(path, 2), syscall.EROFS) { // W_OK
		return false
	}
	var parent syscall.Stat_t
	if syscall.Stat(filepath.Dir(path), &parent) == nil && parent.Dev != stat.Dev {
		return true
	}
	for ; path != "/"; path = filepath.Dir(path) {
		if info, err := os.Lstat(filepath.Join(path, "..data")); err == nil && owner(info) == 0 {
			return true
		}
	}
	return false
}
