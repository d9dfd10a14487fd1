package stopcmd

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Lists of programs that hand their work to a daemon or a separate monitor process on this host, so that killing them does not stop the work.
const (
	engines = "docker podman nerdctl docker-compose podman-compose"
	clients = engines + " systemctl systemd-run service"
)

// suggestions maps a client to the stop command that Tenure suggests for it. test/hosts runs each one against work that ignores SIGTERM, so
// don't add one without a test. "systemctl stop" is left out because it waits 90 s for such work.
var suggestions = map[string]string{
	"docker":         "docker rm -f NAME",
	"docker compose": "docker compose down -t 0",
	"podman":         "podman rm -f -t 0 -i NAME", // without -t 0, it waits 10 s
}

// Suggestion returns a stop command that immediately ends the work started by args, or "" if none is known.
func Suggestion(args ...string) string {
	name := Options{}.Client(args...)
	if slices.Contains(strings.Fields(strings.Join(args, " ")), "compose") {
		name += " compose"
	}
	return suggestions[name]
}

// Client returns the name of a client such as docker that args may run, for any purpose, or "". args is a program with its arguments, or a
// single shell command line. It returns "" if --stop-cmd is set, even to "none".
func (o Options) Client(args ...string) string {
	if o.Line != "" {
		return ""
	}
	for _, c := range callsIn(args) {
		words := []string{c.program}
		if c.wrapped { // the program may be one more wrapper, which we don't know
			words = append(words, c.args...)
		}
		for i, word := range words {
			dir, name := path.Split(word)
			isProgram := i == 0 || dir == "" || strings.HasSuffix(dir, "bin/")   // not /var/lib/docker
			isUsersOwn := name == "service" && !slices.Contains(c.args, "start") // not service(8)
			if listed(clients, name) && isProgram && !isUsersOwn {
				return name
			}
		}
	}
	return ""
}

// starts returns how c starts work that outlives it, such as "docker compose up" or "ssh". It returns "" for other programs, and for uses
// that leave no work of the term behind, such as "docker build" or "systemctl restart".
func (c call) starts() string {
	name, verb := c.name(), ""
	switch {
	case listed(engines, name):
		verb = findVerb(c.args, "run start exec up", "-c --context --connection -f --file -p --project-name --profile -n --namespace",
			"-D --debug --tls --tlsverify -r --remote")
	case name == "systemctl":
		verb = findVerb(c.args, "start", "-H --host -M --machine", "--user --system -q --quiet --no-block")
	case name == "kubectl":
		verb = findVerb(c.args, "exec", "-n --namespace --context", "")
	case name == "service" && len(c.args) > 1 && c.args[1] == "start" && (c.program == name || strings.HasSuffix(c.program, "sbin/service")),
		name == "systemd-run" && !slices.Contains(c.args, "--scope"),
		name == "ssh" && hasRemoteCommand(c.args):
		return name
	}
	if verb == "" {
		return ""
	}
	return name + " " + verb
}

// findVerb returns the subcommand in args, such as "compose up", if its last word is one of verbs. Otherwise it returns "".
//
// Clients have too many global options to list, so the word after an option may be either its value or the subcommand. valued and switches
// settle that for the common options.
func findVerb(args []string, verbs, valued, switches string) string {
	group, previous := "", ""
	for _, word := range args {
		mayBeValue := strings.HasPrefix(previous, "-") && !strings.Contains(previous, "=") && !listed(switches, previous)
		switch {
		case listed(valued, previous), strings.HasPrefix(word, "-"):
		case listed(verbs, word):
			return group + word
		case listed("compose container pod", word):
			group = word + " "
		case !mayBeValue:
			return ""
		}
		previous = word
	}
	return ""
}

// hasRemoteCommand reports whether ssh runs a command with these arguments, and not just a tunnel or a login. Options may follow the host.
func hasRemoteCommand(args []string) bool {
	const valued = "-B -b -c -D -E -e -F -I -i -J -L -l -m -O -o -P -p -Q -R -S -W -w"
	before, rest := cutOptions(args, valued)
	if len(rest) == 0 {
		return false
	}
	after, command := cutOptions(rest[1:], valued)
	options := slices.Concat(before, after)
	if slices.Contains(options, option{name: "-N"}) { // the other words may be variables that hold options
		return false
	}
	return len(command) > 0 || slices.ContainsFunc(options, func(o option) bool {
		value := strings.ToLower(o.value)
		return o.name == "-o" && strings.HasPrefix(value, "remotecommand") && strings.Trim(value[len("remotecommand"):], "= ") != "none"
	})
}

// CheckStoppable returns an error if args starts work that killing it would not end, and --stop-cmd is not set, not even to "none". args is a
// program with its arguments, or a single shell command line. The error quotes no arguments, because they may be secrets.
func (o Options) CheckStoppable(args ...string) error {
	return o.checkStoppable(os.Geteuid() == 0, args)
}

func (o Options) checkStoppable(root bool, args []string) error {
	if o.Line != "" {
		return nil
	}
	for _, c := range callsIn(args) {
		if c.starts() != "" {
			return c.unstoppable()
		}
		// sudo passes TERM on, which is enough to end a client. So "sudo systemctl restart" is as safe as it is without sudo.
		if c.sudo != "" && !root && !listed(clients, c.name()) {
			return fmt.Errorf("tenure may not kill work that %s starts as another user, so that work may run on two hosts at once; "+
				"run tenure as that user or as root, or add a --stop-cmd that kills the work, or --stop-cmd none if TERM ends all of it immediately", c.sudo)
		}
	}
	return nil
}

// unstoppable returns the error for a call that starts work which outlives it.
func (c call) unstoppable() error {
	remedy := "add a --stop-cmd that kills the work immediately"
	switch how := c.starts(); how {
	case "docker run", "podman run", "docker compose up": // not for start or exec: the suggestion would delete a container that has data
		remedy = fmt.Sprintf("add a stop command, such as --stop-cmd '%s'", suggestions[how[:strings.LastIndex(how, " ")]])
	case "systemctl start", "service":
		remedy = `use "tenure run --unit", or ` + remedy
	case "ssh", "kubectl exec":
		remedy = "run tenure where the work runs, or " + remedy
	}
	return fmt.Errorf("tenure cannot stop work that %s starts, so that work may run on two hosts at once; "+
		"%s, or --stop-cmd none if no work outlives the command, or if it is meant to stay", c.name(), remedy)
}

// detached matches a command line that ends with a client in detached mode, such as "docker run -d".
var detached = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\b(docker|podman|nerdctl|compose) (run|up|exec)( --\S+)* (-d|--detach)( [^;&|\n]*)?$`)
})

// IgnoresShard reports whether the stop command seems to stop the same work for every shard. That is assumed if it runs a client such as
// docker, but uses neither a variable nor compose.
func (o Options) IgnoresShard() bool {
	return !strings.Contains(o.Line, "$") && !strings.Contains(o.Line, "compose") && Options{}.Client(o.Line) != ""
}

// Warning returns a warning if there is a stop command but the client in args runs detached (-d), or if there is none although args starts
// a container or a unit. Only jobs get the second warning, because "tenure run" refuses such a command. Callers should log the warning even
// with -q.
func (o Options) Warning(args ...string) string {
	if o.Given() && detached().MatchString(strings.Join(args, " ")) {
		return "with -d the command exits immediately, so the stop command then stops the work that was just started; leave out -d"
	}
	for _, c := range callsIn(args) {
		if o.Line == "" && listed(clients, c.name()) && c.starts() != "" {
			return c.unstoppable().Error()
		}
	}
	return ""
}
