package crontab

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellwords"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// names generates a name for each unnamed job, and rejects jobs with duplicate names.
//
// A generated name is the program's name plus a hash of the command. If that is not unique, a hash of the schedule is appended, and if
// necessary then a hash of the variables. This scheme must never change: if two releases derived different names, a job would run twice
// during a rolling upgrade.
func (p *parser) names() {
	var unnamed []*Job
	for i := range p.table.Jobs {
		j := &p.table.Jobs[i]
		user := ""
		if j.User != nil {
			user = j.User.Name
		}
		work := []string{user, strings.TrimSpace(j.Command), j.Input}
		j.Digest = identity(slices.Concat(work, j.variables()))
		if j.Name == "" {
			j.Name, j.ID = program(j.Command)+digest(work...), identity(append(work, j.When))
			j.Label = lineLabel(j.Command)
			unnamed = append(unnamed, j)
		}
	}
	distinguish(unnamed, func(j *Job) string { return digest(j.When, j.Zone) })
	distinguish(unnamed, func(j *Job) string { return digest(j.Env...) })
	first := map[string]*Job{}
	p.keep(func(j *Job) error {
		other := first[j.Name]
		if other == nil {
			first[j.Name] = j
			return nil
		}
		place := fmt.Sprint("line ", other.Line)
		if other.File != j.File {
			place += " of " + cli.Plain(other.File)
		}
		if j.ID == "" {
			return fmt.Errorf("the job in %s already has the name %q; choose another one", place, j.Name)
		}
		return fmt.Errorf(`the same job as in %s; remove one of them or, to run both, write "# tenure: NAME" above one`, place)
	})
}

// generatedSuffix matches the hashes at the end of a generated name.
var generatedSuffix = regexp.MustCompile(`(-[0-9a-f]{8}){1,3}$`)

// SaltedName returns the name under which a new job with a generated name is stored. Names are public, for example in the metrics, and the
// plain hash of a command would confirm a guess of its password.
func SaltedName(name, salt string) string {
	return generatedSuffix.ReplaceAllString(name, "") + digest(salt, name)
}

// distinguish appends suffix(j) to the name of each job whose name is not unique.
func distinguish(jobs []*Job, suffix func(*Job) string) {
	count := map[string]int{}
	for _, j := range jobs {
		count[j.Name]++
	}
	for _, j := range jobs {
		if count[j.Name] > 1 {
			j.Name += suffix(j)
		}
	}
}

func digest(parts ...string) string { return "-" + identity(parts)[:8] }

// identity returns a hash of parts that is long enough to be unique among all jobs in a store.
func identity(parts []string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return fmt.Sprintf("%x", sum[:6])
}

// variables returns the job's effective variables, sorted, keeping only the last value of each.
func (j *Job) variables() []string {
	last := map[string]string{}
	for _, v := range j.Env {
		name, _, _ := strings.Cut(v, "=")
		last[name] = v
	}
	return slices.Sorted(maps.Values(last))
}

var (
	// preludes are shell commands that only set things up for the real command, and so make poor job names.
	preludes   = []string{"cd", "test", "[", "[[", ".", "source", "export", "set", "umask", "sleep", "command", "if", "fi", "}"}
	keywords   = []string{"{", "!", "then", "exec"}
	assignment = regexp.MustCompile(`^\w+=`)
	launcher   = lazyRegexp(`^((ba|da|z)?sh|python[\d.]*|php[\d.]*|node|ruby|perl|env|nice|ionice|flock|timeout|nohup|chronic)$`)
	script     = regexp.MustCompile(`^[\w./~-]+\.(sh|py|php|js|rb|pl)$`)
	fileName   = lazyRegexp(`^[\pL\pN_][\pL\pN_.+-]{0,39}$`)
)

// program returns the file name of the program or script that a command runs. It never returns
// another argument, because that may be a secret.
func program(command string) string {
	commands, _ := shellwords.Split(command)
	for _, words := range commands {
		words = withoutPrefix(words)
		if len(words) == 0 || slices.Contains(preludes, words[0]) {
			continue
		}
		name := path.Base(words[0])
		if i := slices.IndexFunc(words, script.MatchString); i > 0 && launcher().MatchString(name) {
			name = path.Base(words[i])
		}
		if fileName().MatchString(name) {
			return name
		}
		break
	}
	return "job"
}

// withoutPrefix strips leading variable assignments and shell keywords from a simple command.
func withoutPrefix(words []string) []string {
	for len(words) > 0 && (assignment.MatchString(words[0]) || slices.Contains(keywords, words[0])) {
		words = words[1:]
	}
	return words
}

// lazyRegexp compiles pattern on first use, so that large patterns don't slow down the startup of every tenure process.
func lazyRegexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
