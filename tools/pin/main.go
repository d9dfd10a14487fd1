// Command pin keeps the modules of this repository installable directly from Git.
//
// Users don't get go.work, so each module's go.mod must require the repository's other modules at a real commit on main. These required
// versions are the "pins", and they all refer to the same commit. When they are out of date, pin updates them to HEAD, tidies the modules,
// and commits the result. Maintainers run it on main; a pull request leaves the pins alone.
//
// It also writes the replace directives in go.work. Without them, Go would fetch the pinned versions from the repository's URL, even for
// modules that are in the workspace.
//
//	pin          update the pins if they are out of date
//	pin -check   fail if the pins are out of date
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
)

func main() {
	check := flag.Bool("check", false, "fail if the pins are old")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintln(os.Stderr, "pin: give no arguments: all modules move together")
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, *check); err != nil {
		fmt.Fprintln(os.Stderr, "pin:", err)
		stop()
		os.Exit(1)
	}
}

func run(ctx context.Context, check bool) error {
	r, err := load(ctx)
	if err != nil {
		return err
	}
	if !check {
		if changed, err := r.output(ctx, "git", "status", "--porcelain"); err != nil || changed != "" {
			return errors.Join(err, errors.New("commit your changes first: a pin names a commit"))
		}
	}
	why, err := r.outdated(ctx)
	if err != nil || why == "" {
		return err
	}
	if check {
		return fmt.Errorf("%s\nmaintainers: run \"make pin\" on main, and push the commit that it makes\n"+
			"contributors: work on a branch other than main, which needs no pins", why)
	}
	fmt.Fprintln(os.Stderr, "pin:", why)
	if err := r.move(ctx); err != nil {
		return errors.Join(err, r.undo(context.WithoutCancel(ctx)))
	}
	return nil
}

// move makes every module require the others at HEAD, and commits this change.
func (r *repository) move(ctx context.Context) error {
	versions, err := r.versionsOfHead(ctx)
	if err != nil {
		return err
	}
	for _, m := range r.modules {
		if len(m.pins) == 0 {
			continue
		}
		edit := []string{"go", "-C", m.dir, "mod", "edit"}
		for _, p := range m.pins {
			edit = append(edit, "-dropreplace="+p.Path, "-require="+p.Path+"@"+versions[p.Path])
		}
		if _, err := r.output(ctx, edit...); err != nil {
			return err
		}
	}
	// The order does not matter, because each module reads the others from HEAD, not from the working tree.
	tidy := []string{"sh", "-ec", `for dir; do go -C "$dir" mod tidy; done`, "sh"}
	for _, m := range r.modules {
		tidy = append(tidy, m.dir)
	}
	if _, err := r.published(ctx, tidy...); err != nil {
		return err
	}
	if r, err = load(ctx); err != nil { // reload, because tidy can add and remove pins
		return err
	}
	edit := []string{"go", "work", "edit"}
	for _, p := range r.replaced {
		edit = append(edit, "-dropreplace="+p.String())
	}
	for _, p := range r.pins() {
		if p.Version != versions[p.Path] {
			return fmt.Errorf("go mod tidy chose %v instead of %s: a go.mod of HEAD lacks this module, or requires it at a version that sorts higher; require it at %s, and commit", p, versions[p.Path], placeholder)
		}
		edit = append(edit, "-replace="+p.String()+"="+p.folder())
	}
	if _, err := r.output(ctx, append(edit, "go.work")...); err != nil {
		return err
	}
	// Load the workspace so that Go updates go.work.sum now. Otherwise the next build would modify it.
	if _, err := r.output(ctx, "env", "-u", "GOWORK", "go", "list", "-deps", "-test", "work"); err != nil {
		return err
	}
	if _, err := r.output(ctx, "git", "add", "--", "go.work*", "*go.mod", "*go.sum"); err != nil {
		return err
	}
	_, err = r.output(ctx, "git", "commit", "-q", "-m", "Pin the modules to each other",
		"-m", "Users get the modules of this repository at the commit that go.mod names.")
	return err
}

// undo reverts the files that a failed move has modified. Nothing is lost, because the working tree was clean before the move.
func (r *repository) undo(ctx context.Context) error {
	_, err := r.output(ctx, "sh", "-ec", `git checkout -q --no-overlay HEAD -- $(git ls-files "$@"); git clean -fq -- go.work.sum '*go.sum'`,
		"sh", "go.work*", "*go.mod", "*go.sum")
	return err
}

// versionsOfHead returns each module's version at HEAD, keyed by module path. It asks the go command, because a commit's pseudo-version
// depends on earlier tags.
func (r *repository) versionsOfHead(ctx context.Context) (map[string]string, error) {
	head, err := r.output(ctx, "git", "rev-parse", "HEAD")
	if err != nil {
		return nil, err
	}
	list := []string{"go", "list", "-m"}
	for _, m := range r.modules {
		list = append(list, m.path+"@"+head)
	}
	out, err := r.published(ctx, list...)
	if err != nil {
		return nil, err
	}
	versions := map[string]string{}
	for line := range strings.Lines(out) {
		path, version, _ := strings.Cut(strings.TrimSpace(line), " ")
		versions[path] = version
	}
	return versions, nil
}

// published runs a program through tools/published with GOWORK=off, so that Go resolves this repository's modules as if HEAD had been
// pushed.
func (r *repository) published(ctx context.Context, args ...string) (string, error) {
	return r.output(ctx, slices.Concat([]string{filepath.Join(r.top, "tools/published"), "env", "GOWORK=off"}, args)...)
}
