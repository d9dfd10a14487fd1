//go:build unix

package crontab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func folder(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestAFolderOfCrontabs(t *testing.T) {
	t.Parallel()
	dir := folder(t, map[string]string{
		"a": "A=1\nCRON_TZ=Asia/Tokyo\n@daily root x", "b.cron": "@daily y", "sub/c": "@daily z",
		".placeholder": "bad", "a~": "bad", "a.dpkg-old": "bad", "a.rpmsave": "bad", "#a#": "bad", "a.bak": "bad",
		"README": "bad", "readme.txt": "bad", "notes.md": "bad",
	})
	table, err := Read(dir, settings())
	if err != nil || len(table.Jobs) != 2 || len(table.Warnings) != 9 || !strings.Contains(table.Warnings[6].String(), "/notes.md: skipped") {
		t.Fatalf("%+v, %v", table, err)
	}
	if a, b := table.Jobs[0], table.Jobs[1]; a.User == nil || a.Zone == "" || b.File != dir+"/b.cron" || b.User != nil || b.Env != nil || b.Zone != "" {
		t.Errorf("got %+v and %+v", a, b)
	}
	var half strings.Builder
	for i := range MaxJobs/2 + 1 {
		fmt.Fprintln(&half, "@every 1h echo", i)
	}
	for says, text := range map[string]string{
		"b:1: the same job as in line 1 of ": "@daily x", "b:2: the job in line 2 of ": "# tenure: n\n@daily x",
		"b:500: more than 1000 jobs": half.String(), "more than 1048576 bytes": strings.Repeat("#", MaxSize/2+1),
	} {
		if _, err := Read(folder(t, map[string]string{"a": text, "b": text}), settings()); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("want %q, got %.200v", says, err)
		}
	}
}

func TestAConfigMapIsReadInOneVersion(t *testing.T) {
	t.Parallel()
	dir := folder(t, map[string]string{"..1/a": "@daily x", "..2/b": "@daily y", "..3/b": "@daily y", "..4/b": "@daily z"})
	if err := os.Symlink("..data/a", dir+"/a"); err != nil { // Kubernetes adjusts these links later
		t.Fatal(err)
	}
	before := ""
	for i, want := range []string{"a x", "b y", "b y", "b z"} {
		if err := errors.Join(os.Symlink(fmt.Sprint("..", i+1), dir+"/..new"), os.Rename(dir+"/..new", dir+"/..data")); err != nil {
			t.Fatal(err)
		}
		table, err := Read(dir, settings())
		now, err2 := Fingerprint(dir)
		if err != nil || err2 != nil || len(table.Jobs) != 1 || table.Jobs[0].File+" "+table.Jobs[0].Command != dir+"/"+want || (now == before) != (i == 2) {
			t.Fatalf("version %d: %+v, %v, %v; fingerprint %s after %s", i+1, table, err, err2, now, before)
		}
		before = now
	}
}

func TestFilesBesideAConfigMapAreRead(t *testing.T) {
	t.Parallel()
	dir := folder(t, map[string]string{"..1/b": "@daily y", "a": "@daily x"})
	if err := errors.Join(os.Symlink("..1", dir+"/..data"), os.Symlink("..data/b", dir+"/b")); err != nil {
		t.Fatal(err)
	}
	if table, err := Read(dir, settings()); err != nil || len(table.Jobs) != 2 || table.Jobs[0].Command != "x" {
		t.Errorf("%+v, %v", table, err)
	}
}

func TestObstacles(t *testing.T) {
	t.Setenv("BASH_ENV", "")
	dir := folder(t, map[string]string{"app/ok": "", "app/text": "", "app/sh": ""})
	if err := errors.Join(os.Chmod(dir+"/app/ok", 0o700), os.Chmod(dir+"/app/sh", 0o700)); err != nil {
		t.Fatal(err)
	}
	for command, says := range map[string]string{
		"none a": `no program "none"`, "A=1 exec ./none": `no program "./none"`, "app/text": "does not have permission", "./app": "no program",
		"cd none && ok": `no folder "none"`, "cd app; ./none": "no program", "sh /none/a.sh": "no script", "ok >> /none/log 2>&1": `no folder "/none"`,
		"ok\nHOME=/none\n@daily ok 2": "HOME: there is no folder",
		"ok >/dev/null 2>&1":          "", "cd app && ./ok | none": "", "test -x /none && /none": "", ". ./env; none": "", "$A b": "", "~/none": "",
		"PATH=/a none": "", "if none; then a; fi": "", "f() { a; }; f": "", "ok '> /none/a b'": "", "cd $A && ./none": "", "(cd app); app/ok": "",
		"ok\n# tenure: --on-failure ./none\n@daily ok 2": "--on-failure cannot start", "ok\n# tenure: --on-success 'ok a'\n@daily ok 2": "",
		"cd none || exit 0": "", "ok && ok >/none/a": "", "{ none; }": "", "sh -c none": "",
	} {
		got := parse(t, "HOME="+dir+"\nPATH="+dir+"/app\n@daily "+command).Obstacles()
		if len(got) != min(len(says), 1) || !strings.Contains(fmt.Sprint(got), says) {
			t.Errorf("%q: got %v, want %q", command, got, says)
		}
	}
	stranger := Job{User: &User{UID: os.Geteuid() + 1, GID: -1}}
	if err := stranger.usable("program", dir, "app/ok"); err == nil {
		t.Error("another user may run a private program")
	}
}

func TestWarnsWhereDebianDiffers(t *testing.T) {
	t.Parallel()
	table, err := Read(folder(t, map[string]string{
		"clean": `@daily find . -exec rm {} \\;`, "tidy_up-2": `@daily find . -exec ls {} \;`, "purge.off": "@daily purge", "app.cron": "@daily app",
	}), settings())
	if err != nil || len(table.Jobs) != 4 || len(table.Warnings) != 2 {
		t.Fatalf("got %+v, %v, want four jobs and two warnings", table, err)
	}
	for _, want := range []string{`would turn it into \`, "purge.off: its jobs run here"} {
		if got := fmt.Sprint(table.Warnings); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}
