package stopcmd

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// clients has the programs whose work runs under a daemon, or under a monitor of its own.
var clients = strings.Fields("docker podman nerdctl docker-compose podman-compose systemctl systemd-run service")

// suggestions has all stop commands that Tenure suggests. test/hosts runs each against work that ignores TERM, so add none without a test.
// "systemctl stop" is not among them: it waits 90 s for such work.
var suggestions = map[string]string{
	"docker":         "docker rm -f NAME",
	"docker compose": "docker compose down -t 0",
	"podman":         "podman rm -f -t 0 -i NAME", // without -t 0, it waits 10 s
}

// Suggestion returns a command that ends the work of the client in args at once, or "".
func Suggestion(args ...string) string {
	name := Options{}.Client(args...)
	if slices.Contains(strings.Fields(strings.Join(args, " ")), "compose") {
		name += " compose"
	}
	return suggestions[name]
}

// wrappers lists the programs and the words of the shell that run one of their arguments.
var wrappers = strings.Fields(`sh bash dash ash zsh ksh exec command time if then else do while until ! {
	env sudo doas su runuser setpriv gosu nice ionice nohup setsid stdbuf timeout flock chronic cronic systemd-cat xargs`)

// Client returns the program in args whose work would outlive it, or "". It is a guess, and does not look into scripts. With any
// --stop-cmd, it returns "".
func (o Options) Client(args ...string) string {
	if o.Line != "" {
		return ""
	}
	for command := range strings.FieldsFuncSeq(strings.Join(args, " "), func(r rune) bool { return strings.ContainsRune(";&|()`\n", r) }) {
		if name := clientIn(strings.Fields(command)); name != "" {
			return name
		}
	}
	return ""
}

// clientIn returns the client that a simple command runs, or "".
func clientIn(words []string) string {
	wrapped := false
	for _, word := range words {
		dir, name := path.Split(strings.Trim(word, `"'`))
		// An argument of a wrapper may also be a folder, such as /var/lib/docker.
		isProgram := !wrapped || dir == "" || strings.HasSuffix(dir, "bin/")
		switch {
		case strings.Contains(word, "="): // a variable or an option
		case name == "service" && !slices.Contains(words, "start"): // many users' programs have this name
			return ""
		case slices.Contains(clients, name) && isProgram:
			return name
		case slices.Contains(wrappers, name):
			wrapped = true
		case !wrapped:
			return ""
		}
	}
	return ""
}

// detached matches a line that ends with a client which does not wait for its work.
var detached = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\b(docker|podman|nerdctl|compose) (run|up|exec)( --\S+)* (-d|--detach)( [^;&|\n]*)?$`)
})

// IgnoresShard reports whether the stop command is a client that stops the same work for every shard.
func (o Options) IgnoresShard() bool {
	return !strings.Contains(o.Line, "$") && !strings.Contains(o.Line, "compose") && Options{}.Client(o.Line) != ""
}

// Warning returns the warning about a client without a stop command or with a wrong option, or "". Log it also with -q.
func (o Options) Warning(args ...string) string {
	if o.Given() && detached().MatchString(strings.Join(args, " ")) {
		return "with -d the command ends at once, and the stop command then ends its work; leave out -d"
	}
	name := o.Client(args...)
	if name == "" {
		return ""
	}
	remedy := "add a --stop-cmd that kills the work at once"
	if line := Suggestion(args...); line != "" {
		remedy = fmt.Sprintf("add a stop command, such as --stop-cmd '%s'", line)
	} else if name == "systemctl" || name == "service" {
		remedy = `use "tenure run --unit", or ` + remedy
	}
	return fmt.Sprintf("tenure cannot stop work that %s starts, so it may run on two hosts at once; "+
		"%s, or --stop-cmd none if no work outlives the command", name, remedy)
}
