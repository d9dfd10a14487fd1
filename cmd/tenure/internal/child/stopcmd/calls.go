package stopcmd

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellwords"
)

// People rarely write just "docker run". They write "timeout 1h sudo -u app sh -c 'cd /srv && docker run'". This file finds the programs that
// such a command line runs, and tells them from words that are only arguments, as in "echo docker run". It does not look into scripts.

// A call is a program that a command line runs.
type call struct {
	program string // as it was written, possibly with a directory
	args    []string
	wrapped bool   // a wrapper runs it
	sudo    string // the wrapper that runs it as another user, or ""
}

func (c call) name() string { return path.Base(c.program) }

// A wrapper is a program or shell keyword that runs one of its arguments. Lists of options are separated by spaces.
type wrapper struct {
	valued   string // options that take a value
	script   string // options after which the next operand is a shell command line
	operands int    // operands before the program, such as the duration of timeout
	setuid   bool   // it lets an ordinary user start processes that this user may not kill
}

// wrapperNamed returns the wrapper with the given name, if there is one.
func wrapperNamed(name string) (w wrapper, ok bool) {
	switch name {
	case "if", "then", "elif", "else", "do", "while", "until", "!", "{", "command", "eval",
		"nohup", "setsid", "chronic", "cronic", "busybox", "tini", "dumb-init":
	case "sh", "bash", "dash", "ash", "zsh", "ksh":
		w = wrapper{valued: "-o -O", script: "-c"}
	case "su", "runuser":
		w = wrapper{valued: "-s --shell -g --group -G -w", script: "-c --command", operands: 1}
	case "flock":
		w = wrapper{valued: "-w --wait --timeout -E --conflict-exit-code", script: "-c --command", operands: 1}
	case "env":
		w = wrapper{valued: "-u --unset -C --chdir", script: "-S --split-string"}
	case "sudo", "doas", "pkexec":
		w = wrapper{valued: "-u --user -g --group -C -D --chdir -p --prompt -R -r -t -T -U", setuid: true}
	case "timeout":
		w = wrapper{valued: "-k --kill-after -s --signal", operands: 1}
	case "gosu", "su-exec", "chrt", "taskset":
		w.operands = 1
	case "exec":
		w.valued = "-a"
	case "time":
		w.valued = "-f --format -o --output"
	case "nice", "ionice":
		w.valued = "-n --adjustment -c --class --classdata"
	case "stdbuf":
		w.valued = "-i -o -e"
	case "setpriv":
		w.valued = "--reuid --regid --ruid --rgid --euid --egid --groups --inh-caps --ambient-caps --bounding-set --pdeathsig"
	case "sshpass":
		w.valued = "-p -f -d -P"
	case "systemd-cat":
		w.valued = "-t --identifier -p --priority"
	case "xargs":
		w.valued = "-a -d -E -I -L -n -P -s --max-args --max-procs"
	default:
		return w, false
	}
	return w, true
}

// callsIn returns the programs that args runs. args is a program with its arguments, or a single shell command line.
func callsIn(args []string) []call {
	if len(args) == 1 {
		return call{}.inLine(args[0], maxDepth)
	}
	return call{}.inWords(args, maxDepth)
}

// maxDepth limits the nesting of command lines, so that an odd one cannot take long.
const maxDepth = 4

// redirection matches a word such as ">log" or "2>&1". If the second group is empty, the next word is the target.
var redirection = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\d*(<<-|[<>]+)(.*)$`) })

// hereDocument matches the start of a here-document. Its group is the delimiter.
var hereDocument = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?:^|[^<])<<-?\s*['"\\]?([A-Za-z_]\w*)`) })

// withoutDocuments removes the text of here-documents, which is input and not commands.
func withoutDocuments(text string) string {
	var kept strings.Builder
	delimiter := ""
	for line := range strings.Lines(text) {
		if delimiter != "" {
			if strings.TrimSpace(line) == delimiter {
				delimiter = ""
			}
			continue
		}
		kept.WriteString(line)
		if m := hereDocument().FindStringSubmatch(line); m != nil {
			delimiter = m[1]
		}
	}
	return kept.String()
}

// inLine returns the calls in a shell command line. They inherit c's wrappers.
func (c call) inLine(line string, depth int) (calls []call) {
	if depth == 0 {
		return nil
	}
	commands, _ := shellwords.Split(withoutDocuments(line))
	for _, command := range commands {
		var words []string
		isTarget := false
		for _, word := range command {
			if _, inner, ok := strings.Cut(strings.ReplaceAll(word, "`", "$("), "$("); ok {
				calls = append(calls, c.inLine(inner, depth-1)...)
			}
			m := redirection().FindStringSubmatch(word)
			if m == nil && !isTarget {
				words = append(words, word)
			}
			isTarget = m != nil && m[2] == ""
		}
		calls = append(calls, c.inWords(words, depth)...)
	}
	return calls
}

// inWords returns the calls in a simple command (no pipes or lists). They inherit c's wrappers.
func (c call) inWords(words []string, depth int) []call {
	for len(words) > 0 {
		word, name := words[0], path.Base(words[0])
		words = words[1:]
		w, isWrapper := wrapperNamed(name)
		switch {
		case strings.Contains(word, "="): // sets a variable
			continue
		case word == name && word[0] == '$' && len(words) > 0: // probably a wrapper, as in "$SUDO docker run"
			continue
		case !isWrapper, name == "command" && len(words) > 0 && strings.EqualFold(words[0], "-v"): // which only looks the program up
			c.program, c.args = word, words
			return []call{c}
		}
		c.wrapped = true
		if w.setuid {
			c.sudo = cmp.Or(c.sudo, name)
		}
		var isScript bool
		words, isScript = w.command(words)
		if isScript && len(words) > 0 {
			return c.inLine(script(words), depth-1)
		}
	}
	return nil
}

// command skips the wrapper's own arguments. isScript is true if the first of the remaining words is a shell command line.
func (w wrapper) command(args []string) (words []string, isScript bool) {
	for skip := w.operands; ; skip-- {
		var options []option
		options, args = cutOptions(args, w.valued)
		for _, o := range options {
			if listed(w.script, o.name) && o.value != "" {
				return []string{o.value}, true
			}
			isScript = isScript || listed(w.script, o.name)
		}
		if isScript || skip == 0 || len(args) == 0 {
			return args, isScript
		}
		args = args[1:]
	}
}

// script returns the command line that "sh -c" runs, given the words after -c.
func script(words []string) string {
	switch {
	case !strings.ContainsAny(words[0], " \t\n"): // systemd shows a unit's command without its quotation marks
		return strings.Join(words, " ")
	case len(words) > 2: // words[1] is $0
		return strings.Replace(words[0], `"$@"`, strings.Join(words[2:], " "), 1)
	}
	return words[0]
}

type option struct{ name, value string }

// cutOptions parses the options at the start of args as getopt does. valued lists those that take a value.
func cutOptions(args []string, valued string) (options []option, rest []string) {
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		word := args[0]
		args = args[1:]
		var last option
		if strings.HasPrefix(word, "--") {
			last.name, last.value, _ = strings.Cut(word, "=")
		} else {
			for i := 1; i < len(word); i++ { // several letters, as in "-euo pipefail"
				name := "-" + word[i:i+1]
				if listed(valued, name) {
					last = option{name, word[i+1:]}
					break
				}
				options = append(options, option{name: name})
			}
		}
		if listed(valued, last.name) && last.value == "" && len(args) > 0 {
			last.value, args = args[0], args[1:]
		}
		if last.name != "" {
			options = append(options, last)
		}
	}
	return options, args
}

// listed reports whether word is in a list that is separated by spaces.
func listed(list, word string) bool { return slices.Contains(strings.Fields(list), word) }
