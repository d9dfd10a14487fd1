package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// clone creates a small repository like this one, without pins. The command requires embedded,
// which requires a driver, which requires the root module.
func clone(t *testing.T) {
	testenv.Slow(t)
	script, err := os.ReadFile("../published")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for name, value := range map[string]string{
		"GOMODCACHE": t.TempDir(), "GOFLAGS": "-modcacherw -buildvcs=false", "GOWORK": "", "GOPROXY": "off",
		"GIT_AUTHOR_NAME": "test", "GIT_AUTHOR_EMAIL": "test@localhost", "GIT_COMMITTER_NAME": "test", "GIT_COMMITTER_EMAIL": "test@localhost",
	} {
		t.Setenv(name, value)
	}
	write(t, "go.mod", "module "+rootPath+"\n\ngo 1.26\n")
	write(t, "tenure.go", "package tenure\n\nconst A = 1\n")
	write(t, "store/etcdstore/store.go", "package etcdstore\n\nimport (\n\t_ \"embed\"\n\n\t\""+rootPath+"\"\n)\n\n"+
		"//go:embed schema.sql\nvar Schema string\n\nconst A = tenure.A\n")
	write(t, "store/etcdstore/schema.sql", "one\n")
	write(t, "embedded/embedded.go", "package embedded\n\nimport \""+rootPath+"/store/etcdstore\"\n\nconst A = etcdstore.A\n")
	write(t, "cmd/tenure/main.go", "package main\n\nimport \""+rootPath+"/embedded\"\n\nfunc main() { print(embedded.A) }\n")
	required := []string{rootPath}
	for _, dir := range []string{"store/etcdstore", "embedded", "cmd/tenure"} {
		text := "module " + rootPath + "/" + dir + "\n\ngo 1.26\n"
		for _, path := range required {
			text += "\nrequire " + path + " " + placeholder + "\n"
		}
		write(t, dir+"/go.mod", text)
		required = append(required, rootPath+"/"+dir)
	}
	write(t, "go.work", "go 1.26\n\nuse (\n\t.\n\t./cmd/tenure\n\t./embedded\n\t./store/etcdstore\n)\n")
	write(t, "tools/published", string(script))
	do(t, "chmod", "+x", "tools/published")
	do(t, "git", "init", "-q", "-b", "main")
	commit(t, "begin")
}

func write(t *testing.T, file, text string) {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func do(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// tick dates the next commit one second after HEAD, because Go sorts pins by the times of their
// commits.
func tick(t *testing.T) {
	t.Helper()
	seconds, _ := strconv.Atoi(do(t, "git", "log", "--all", "-1", "--format=%ct")) // 0 without commits
	t.Setenv("GIT_COMMITTER_DATE", fmt.Sprintf("%d +0000", max(seconds, 1_700_000_000)+1))
}

func commit(t *testing.T, subject string) {
	t.Helper()
	tick(t)
	do(t, "git", "add", "-A")
	do(t, "git", "commit", "-q", "-m", subject)
}

// expectMove expects that the check fails for the reason, and that pin mends this with one commit.
func expectMove(t *testing.T, reason string) {
	t.Helper()
	if err := run(t.Context(), true); err == nil || !strings.Contains(err.Error(), reason) {
		t.Fatalf("the check says %v, want %q", err, reason)
	}
	before := do(t, "git", "rev-parse", "HEAD")
	tick(t)
	if err := run(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	if parent := do(t, "git", "rev-parse", "HEAD~"); parent != before {
		t.Fatalf("the parent of HEAD is %s, want %s", parent, before)
	}
	r, err := load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if len(r.replaced) != 3 {
		t.Errorf("go.work replaces %v, want one version of each module that is required", r.replaced)
	}
	for _, p := range r.pins() {
		if at := do(t, "git", "rev-parse", p.revision()+"^{commit}"); at != before {
			t.Errorf("%v is not the commit %s", p, before)
		}
	}
	expectNoMove(t)
}

func expectNoMove(t *testing.T) {
	t.Helper()
	before := do(t, "git", "rev-parse", "HEAD")
	for _, check := range []bool{true, false} {
		if err := run(t.Context(), check); err != nil {
			t.Fatal(err)
		}
	}
	if do(t, "git", "rev-parse", "HEAD") != before {
		t.Error("pin made a commit although no pin was old")
	}
}

// expectUsersGet installs HEAD with an empty module cache, and checks the constant of the root
// module that the command prints. Go may fetch HEAD and the pinned commit, and no older one.
func expectUsersGet(t *testing.T, want string) {
	t.Helper()
	cache, dir, head := t.TempDir(), t.TempDir(), do(t, "git", "rev-parse", "HEAD")
	do(t, "tools/published", "env", "GOWORK=off", "GOMODCACHE="+cache, "GOBIN="+dir, "sh", "-ec", `cd "$GOBIN"
		go install "$1/cmd/tenure@$2"
		go mod init example.com/user
		printf 'package user\nimport _ "%s"\n' "$1/embedded" >user.go
		go get "$1/embedded@$2"
		go mod tidy`, "sh", rootPath, head)
	if got := do(t, filepath.Join(dir, "tenure")); got != want {
		t.Errorf("the installed command prints %s, want %s", got, want)
	}
	pinned := do(t, "git", "rev-parse", "HEAD~")
	for file := range strings.FieldsSeq(do(t, "find", cache+"/cache/download", "-name", "*.zip")) {
		if !strings.Contains(file, head[:12]) && !strings.Contains(file, pinned[:12]) {
			t.Errorf("a user fetches %s", file)
		}
	}
}

func TestOneCommitMovesAllPins(t *testing.T) {
	clone(t)
	expectMove(t, "is no commit of this clone")
	do(t, "go", "build", "-o", os.DevNull, "./cmd/tenure") // only the clone is available

	write(t, "README.md", "a page\n")
	write(t, "tenure_test.go", "package tenure\n")
	write(t, "store/etcdstore/testdata/old.go", "package old\n")
	write(t, "cmd/tenure/doc.go", "package main\n")
	commit(t, "nothing that another module compiles")
	expectNoMove(t)

	write(t, "store/etcdstore/schema.sql", "two\n")
	commit(t, "an embedded file")
	expectMove(t, "is older than store/etcdstore/schema.sql")

	do(t, "go", "mod", "edit", "-godebug=panicnil=1", "embedded/go.mod")
	commit(t, "a go.mod")
	expectMove(t, "is older than embedded/go.mod")

	write(t, "tenure.go", "package tenure\n\nconst A = 2\n")
	commit(t, "newer code")
	expectMove(t, "is older than tenure.go")
	expectUsersGet(t, "2")
}

func TestPinMendsWrongPins(t *testing.T) {
	clone(t)
	expectMove(t, "is no commit of this clone")

	do(t, "go", "work", "edit", "-replace="+rootPath+"@v0.0.1=.")
	commit(t, "a line too many")
	expectMove(t, "go.work replaces")

	do(t, "git", "checkout", "HEAD~", "--", "embedded")
	commit(t, "one module with older pins")
	expectMove(t, "are different commits")

	do(t, "git", "reset", "-q", "--soft", "HEAD~2")
	write(t, "tenure.go", "package tenure\n\nconst A = 2\n")
	commit(t, "squashed")
	write(t, "README.md", "a page\n")
	commit(t, "later than the commit that is lost")
	t.Setenv("GOMODCACHE", t.TempDir()) // the maintainer never had that commit
	expectMove(t, "never squash or rebase a pinned commit")
	expectUsersGet(t, "2")
}

// The change is one that stale pins cannot build: a driver imports a new package of the root module.
func TestOnlyMainNeedsCurrentPins(t *testing.T) {
	top, err := filepath.Abs("../..")
	testenv.Check(t, err)
	clone(t)
	write(t, ".ci/install", "#!/bin/sh\nGOWORK=off exec go run "+rootPath+"/cmd/tenure@$(git rev-parse HEAD)\n")
	do(t, "chmod", "+x", ".ci/install")
	do(t, "sh", "-ec", `cp "$1/.ci/modules" .ci; cp -R "$1/tools/pin" tools; rm tools/pin/*_test.go`, "sh", top)
	commit(t, "the checks")
	expectMove(t, "is no commit of this clone")

	do(t, "git", "switch", "-q", "-c", "change")
	write(t, "internal/answer/answer.go", "package answer\n\nconst A = \"the new package\"\n")
	write(t, "store/etcdstore/store.go", "package etcdstore\n\nimport \""+rootPath+"/internal/answer\"\n\nconst A = answer.A\n")
	commit(t, "a driver uses a new package")
	before := do(t, "git", "rev-parse", "HEAD")
	tick(t)
	if out := do(t, ".ci/modules", "pins", "install"); !strings.Contains(out, "the new package") {
		t.Errorf("the check of a branch did not install the branch's code:\n%s", out)
	}
	if left := do(t, "git", "status", "--porcelain"); left != "" || do(t, "git", "rev-parse", "HEAD") != before {
		t.Errorf("the check made a commit, or left behind:\n%s", left)
	}

	do(t, "git", "switch", "-q", "main")
	do(t, "git", "merge", "-q", "--squash", "change")
	commit(t, "squashed")
	for _, head := range []string{"--detach", "main"} {
		do(t, "git", "switch", "-q", head)
		out, err := exec.CommandContext(t.Context(), ".ci/modules", "pins").CombinedOutput()
		if err == nil || !strings.Contains(string(out), "is older than internal/answer/answer.go") {
			t.Errorf("after git switch %s, the check returns %v, want stale pins:\n%s", head, err, out)
		}
	}
	expectMove(t, "is older than internal/answer/answer.go")
	expectUsersGet(t, "the new package")
}

func TestPinsFollowTags(t *testing.T) {
	clone(t)
	for _, tag := range []string{"v0.5.0", "embedded/v0.5.0", "store/etcdstore/v0.5.0"} {
		do(t, "git", "tag", tag)
	}
	expectMove(t, "is no commit of this clone")
	write(t, "tenure.go", "package tenure\n\nconst A = 2\n")
	commit(t, "newer code")
	expectMove(t, "@v0.5.0 is older than tenure.go")
	expectUsersGet(t, "2")
}

func TestFailedPinChangesNothing(t *testing.T) {
	clone(t)
	write(t, "embedded/more.go", "package embedded\n")
	if err := run(t.Context(), false); err == nil || !strings.Contains(err.Error(), "commit your changes first") {
		t.Errorf("got %v", err)
	}
	write(t, "store/etcdstore/more_test.go", "package etcdstore\n\nimport _ \""+rootPath+"/missing\"\n")
	commit(t, "a test that does not compile")
	before := do(t, "git", "rev-parse", "HEAD")
	if err := run(t.Context(), false); err == nil || !strings.Contains(err.Error(), rootPath+"/missing") {
		t.Errorf("got %v", err)
	}
	if left := do(t, "git", "status", "--porcelain"); left != "" || do(t, "git", "rev-parse", "HEAD") != before {
		t.Errorf("pin made a commit, or left behind:\n%s", left)
	}
}
