package crontab

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// rootsTree returns a directory with the crontab d/tab, after script has run in it.
func rootsTree(t *testing.T, script string) string {
	t.Helper()
	dir := folder(t, map[string]string{"d/tab": "@daily x\n"})
	if why, _ := exposure(dir); os.Geteuid() != 0 || why != "" {
		t.Skip("needs root, and a temporary directory that only root can change")
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return dir
}

// wantWarning checks that the first warning about path contains want, or that there is none if want is empty.
func wantWarning(t *testing.T, path, want string) {
	t.Helper()
	table, err := Read(path, settings())
	testenv.Check(t, err)
	if got := table.Warnings; len(table.Jobs) != 1 || (len(got) == 0) != (want == "") || want != "" && !strings.Contains(got[0].Text, want) {
		t.Errorf("%s: %d jobs and the warnings %v, want 1 job and %q", path, len(table.Jobs), got, want)
	}
}

func TestRootIsWarnedOfOtherWriters(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ script, path, want string }{
		{"true", "d", ""},
		{"chmod 664 d/tab", "d/tab", ""},
		{"chgrp 7 d/tab; chmod 644 d/tab", "d/tab", ""},
		{"chmod 1777 d", "d/tab", ""},
		{"ln -s d/tab link; chown -h 7 link", "link", ""},
		{"chown 7 d/tab", "d/tab", "/d/tab belongs to user 7"},
		{"chown -R 7 d", "d", "/d belongs to user 7"}, // a checkout of another user
		{"chgrp 7 d/tab; chmod 664 d/tab", "d/tab", "writable by group 7"},
		{"chown 7 d", "d/tab", "/d belongs to user 7"},
		{"chmod 1777 d", "d", "add a crontab"},
		{"chmod 1777 d", "d/.", "add a crontab"},
		{"ln -s $PWD/d/tab link; chown 7 d", "link", "/d belongs to user 7"},
		{"mkdir e; ln -s ../d/tab e/hop; ln -s e/hop link; chown 7 e", "link", "/e belongs to user 7"},
		{"mkdir -m 1777 e; ln -s ../d/tab e/link; chown -h 7 e/link", "e/link", "/e/link belongs to user 7"},
	} {
		t.Run(c.script, func(t *testing.T) { wantWarning(t, rootsTree(t, c.script)+"/"+c.path, c.want) })
	}
}

func wantRefusal(t *testing.T, path, want string) {
	t.Helper()
	_, err := Read(path, settings())
	if _, refused := errors.AsType[*RefusedError](err); !refused || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %v, want a refusal with %q", path, err, want)
	}
}

func TestRootRefusesACrontabThatEveryUserCanChange(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ script, path, want string }{
		{"chmod 666 d/tab", "d/tab", "/d/tab is writable by every user (mode 0666)"},
		{"chown 7 d/tab; chmod 666 d/tab", "d/tab", "/d/tab is writable by every user"},
		{"chown -R 7 d; chmod 666 d/tab", "d", "/d/tab is writable by every user"},
		{"chmod 777 d", "d", "add a crontab"},
		{"chmod 777 .", "d/tab", "writable by every user"},
		{"chmod 777 .; chown 7 d/tab", "d/tab", "writable by every user"}, // the closer reason alone is only a warning
		{"ln -s d/tab link; chmod 666 d/tab", "link", "/d/tab is writable by every user"},
	} {
		t.Run(c.script, func(t *testing.T) { wantRefusal(t, rootsTree(t, c.script)+"/"+c.path, c.want) })
	}
}

func TestRootSkipsFilesThatOthersCanChangeInItsDirectory(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		"chown 7 d/other":                    "belongs to user 7",
		"chmod 666 d/other":                  "writable by every user",
		"chgrp 7 d/other; chmod 664 d/other": "writable by group 7",
	} {
		t.Run(script, func(t *testing.T) {
			table, err := Read(rootsTree(t, "echo '@daily y' >d/other; "+script)+"/d", settings())
			testenv.Check(t, err)
			if len(table.Jobs) != 1 || table.Jobs[0].Command != "x" || !strings.Contains(fmt.Sprint(table.Warnings), want) {
				t.Errorf("got the jobs %v and the warnings %v, want only x, and %q", table.Jobs, table.Warnings, want)
			}
		})
	}
}

// A replica reloads when the fingerprint changes, so it notices a chmod that causes or ends a refusal.
func TestTheFingerprintIncludesTheMode(t *testing.T) {
	t.Parallel()
	file := folder(t, map[string]string{"tab": "@daily x\n"}) + "/tab"
	before, err := Fingerprint(file)
	testenv.Check(t, errors.Join(err, os.Chmod(file, 0o666)))
	if after, err := Fingerprint(file); err != nil || after == before {
		t.Errorf("the fingerprint was %q, and is %q; error %v", before, after, err)
	}
}

func TestReadOnlyConfigMapCausesNoWarning(t *testing.T) {
	t.Parallel()
	dir := rootsTree(t, "mkdir map; cp -r d map/..1; ln -s ..1 map/..data; ln -s ..data/tab map/tab; chgrp -hR 7 map; chmod 2777 map; chmod 666 d/tab")
	wantRefusal(t, dir+"/map/tab", "writable by every user")
	if err := syscall.Mount(dir, dir, "", syscall.MS_BIND, ""); err != nil {
		t.Skip("cannot mount:", err)
	}
	t.Cleanup(func() { testenv.Check(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	testenv.Check(t, syscall.Mount("", dir, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
	wantWarning(t, dir+"/map", "")
	wantWarning(t, dir+"/map/tab", "")
	wantRefusal(t, dir+"/d/tab", "writable by every user") // as under ProtectSystem=strict
}
