package crontab

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellwords"
)

// Generated job names contain only the program, so lines that run different manage.py tasks, for example, are hard to tell apart. A "label"
// adds the subcommand. Arguments can be secrets, so a label is derived only for programs whose syntax is known.

var (
	// dispatchers are programs whose first argument is always a task name, and so never a secret.
	dispatchers = []string{
		"manage.py", "django-admin", "flask", "artisan", "console", "yii", "cake", "spark", "magento", "drush", "occ", "wp",
		"rake", "rails", "mix", "npm", "yarn", "pnpm", "bun", "composer",
	}
	// distinct lists those dispatchers (task runners) whose names are unlikely to appear as an ordinary argument.
	distinct = []string{"manage.py", "django-admin", "artisan"}
	// wrappers are programs that run another program given in their arguments, like those that launcher matches.
	wrappers = []string{"bundle", "poetry", "pipenv", "uv", "rbenv", "sudo", "su", "runuser", "docker", "docker-compose", "podman", "kubectl"}
	// wpGroups are the WP-CLI commands that take a further subcommand.
	wpGroups = []string{"action-scheduler", "cache", "comment", "core", "cron", "db", "media", "option", "plugin", "post", "theme", "transient", "user"}
	// switches are options known to take no value. After any other option without "=", the next word may be a secret.
	switches = []string{"-q", "--quiet", "--silent", "--trace", "--no-interaction", "--no-ansi", "--no-debug", "--allow-root"}

	subcommand   = lazyRegexp(`^[A-Za-z][\w:.-]{0,59}$`)
	commandsFlag = regexp.MustCompile(`^-[a-z]*c$`)
)

// lineLabel returns the program and the subcommand of a line, such as "manage.py clearsessions". It returns "" unless the program is listed
// in dispatchers. It never returns any other argument, because that may be a secret.
func lineLabel(command string) string {
	commands, _ := shellwords.Split(command)
	for _, words := range commands {
		if text := labelOf(withoutPrefix(words)); text != "" {
			return text
		}
	}
	return ""
}

// labelOf returns the program and subcommand of one simple command (no pipes or lists), or ""; see lineLabel.
func labelOf(words []string) string {
	for i, word := range words {
		name := path.Base(word)
		switch {
		case slices.Contains(dispatchers, name) && isProgram(words, i):
			return withSubcommand(name, words[i+1:])
		case i == 0 && !launcher().MatchString(name) && !slices.Contains(wrappers, name), script.MatchString(word):
			return "" // the other words are arguments
		case commandsFlag.MatchString(word) && i+1 < len(words) && slices.ContainsFunc(words[:i], takesLine):
			return lineLabel(words[i+1])
		}
	}
	return ""
}

// takesLine reports whether word is a program that takes a shell command after -c.
func takesLine(word string) bool {
	return slices.Contains([]string{"sh", "bash", "dash", "zsh", "su", "runuser", "flock"}, path.Base(word))
}

// isProgram reports whether words[i] is in the position of a program, rather than, say, a user, directory or container name.
func isProgram(words []string, i int) bool {
	if i == 0 || slices.Contains(distinct, path.Base(words[i])) || path.Base(path.Dir(words[i])) == "bin" {
		return true
	}
	before := words[i-1]
	afterWrapper := i > 1 && (before == "exec" || before == "run") && slices.Contains([]string{"bundle", "poetry", "pipenv", "uv", "rbenv"}, path.Base(words[i-2]))
	return afterWrapper || launcher().MatchString(path.Base(before)) || assignment.MatchString(before)
}

// withSubcommand returns the dispatcher's name followed by the subcommand in args, or "" if there is none.
func withSubcommand(name string, args []string) string {
	first, rest := nextSubcommand(args)
	if first == "" {
		return ""
	}
	runsScript := slices.Contains([]string{"npm", "yarn", "pnpm", "bun", "composer"}, name) && (first == "run" || first == "run-script")
	if second, _ := nextSubcommand(rest); second != "" && (runsScript || name == "wp" && slices.Contains(wpGroups, first)) {
		first += " " + second
	}
	return name + " " + first
}

// nextSubcommand skips NAME=VALUE settings and known switches, and returns the next word if it looks like a subcommand.
func nextSubcommand(args []string) (word string, rest []string) {
	for i, arg := range args {
		isSetting := assignment.MatchString(arg) || strings.HasPrefix(arg, "--") && strings.Contains(arg, "=")
		if isSetting || slices.Contains(switches, arg) {
			continue
		}
		if task, _, _ := strings.Cut(arg, "["); subcommand().MatchString(task) { // drop rake's arguments: task[a,b]
			return task, args[i+1:]
		}
		break
	}
	return "", nil
}
