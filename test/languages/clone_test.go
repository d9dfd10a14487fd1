//go:build unix

package languages

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// newClone makes a repository in $CLONE with all that builds the clients. Headers stand in for the
// binaries, because compiling for two platforms takes minutes.
func newClone(t *testing.T) *world {
	t.Helper()
	w := newWorld(t)
	top, err := filepath.Abs("../..")
	testenv.Check(t, err)
	w.write("linux-amd64", elfHeader(62, 1))
	w.write("linux-arm64", elfHeader(183, 1))
	w.write("darwin-amd64", machoHeader(0x1000007))
	w.write("darwin-arm64", machoHeader(0x100000c))
	compiler := w.write("compiler", []byte(`#!/bin/sh -e
		[ "$1" != list ] || cd "$TOP/cmd/tenure" # the license notices are those of the real command
		[ "$1" = build ] || exec go "$@"
		until [ "$1" = -o ]; do shift; done
		cp "${0%/*}/$GOOS-$GOARCH" "$2"`))
	w.env = append(w.env, "TOP="+top, "CLONE="+w.dir+"/clone", "GO="+compiler, "MAKEFLAGS=", "GIT_CONFIG_GLOBAL="+os.DevNull)
	w.shell(`mkdir -p clone/cmd/tenure project; cd clone
		tar -c -C "$TOP" -f - .gitignore Makefile clients tools | tar -x -f -
		printf '## [%s] - today\n' Unreleased 0.5.0 0.4.0 >CHANGELOG.md
		git init -q; git config user.name test; git config user.email test@example.com; git add .`)
	w.commit("2020")
	return w
}

func (w *world) commit(year string) {
	w.t.Helper()
	w.shell(`GIT_COMMITTER_DATE=` + year + `-01-02T12:04:05+09:00 git -C "$CLONE" commit -qam change --allow-empty`)
}

func TestEveryKindOfTreeHasAVersion(t *testing.T) {
	t.Parallel()
	w := newClone(t)
	w.commit("2021")
	const committed, local = `v0.5.1-dev.20210102030405\+g\w{7}`, `v0.5.1-dev.\d{14}\+local`
	for _, c := range []struct{ tree, script, want string }{
		{"clean", `export TZ=Asia/Tokyo`, committed},
		{"shallow", `git clone -q --depth 1 "file://$CLONE" ../shallow; cd ../shallow`, committed},
		{"tagged", `git tag v0.5.0`, `v0.5.0`},
		{"without git, inside a repository", `git archive --prefix dist/ HEAD | tar -x -f -; cd dist`, local},
		{"changed", `echo >>Makefile`, local},
		{"before any release", `: >CHANGELOG.md`, `v0.0.1-dev.\d{14}\+local`},
		{"after a pre-release", `echo '## [0.6.0-rc.1]' >CHANGELOG.md`, `v0.6.0-rc.1.post.\d{14}\+local`},
	} {
		if got := w.shell("cd clone; " + c.script + "; tools/packages/version"); !regexp.MustCompile("^" + c.want + "$").MatchString(got) {
			t.Errorf("%s: the version is %s, want %s", c.tree, got, c.want)
		}
	}
}

// upgrades runs the guide's install for two commits, and then without git. The script prints the installed version.
func (w *world) upgrades(language, script string) {
	w.t.Helper()
	install := func(want string) {
		w.t.Helper()
		w.shell("cd project\n" + commands(w.t, "install", language))
		if got := w.shell("cd project; " + script); !strings.Contains(got, want) {
			w.t.Fatalf("the project has the version %s, want one with %s", got, want)
		}
	}
	install("20200102030405")
	w.commit("2021")
	install("20210102030405")
	w.shell("mv clone/.git history")
	install("local")
}

func TestRecipeForInstallingWithPip(t *testing.T) {
	round.Only(t, "days")
	w := newClone(t)
	w.env = append(w.env, "PATH=/usr/bin:"+os.Getenv("PATH")) // the system's Python
	w.upgrades("Python", `ls .venv/bin/tenure; .venv/bin/python -c 'import tenure, importlib.metadata as m; print(m.version("tenure-client"))'`)
	w.shell(`python3 -m pip install --no-index --no-build-isolation --target site "git+file://$PWD/history#subdirectory=clients/python"
		ls site/tenure_client-0.5.1.dev20210102030405*`)
}

func TestRecipeForInstallingWithNpm(t *testing.T) {
	round.Only(t, "days")
	w := newClone(t)
	w.env = append(w.env, "PLATFORMS=darwin-arm64 linux-amd64", "npm_config_offline=true", "npm_config_cache="+w.dir+"/cache")
	w.write("project/package.json", []byte("{}"))
	w.upgrades("Node", "grep version node_modules/tenure-client/package.json")

	// Another machine has only the committed files.
	w.shell("rm -rf clone cache project/node_modules; mv project elsewhere")
	for flags, binary := range map[string]string{"--os linux --cpu x64": "linux-amd64", "--os darwin --cpu arm64": "darwin-arm64"} {
		w.shell("cd elsewhere; npm ci " + flags + `; node -e 'require("tenure-client")'; cmp node_modules/.bin/tenure ../` + binary)
	}
}
