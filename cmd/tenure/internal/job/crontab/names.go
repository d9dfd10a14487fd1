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

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// names gives a name to each job that has none, and refuses jobs whose name is taken.
//
// The name is that of the program, and a digest of the command. Lines with the same command get a
// second digest, of their schedules. If these are the same as well, a third one covers their variables.
// Other releases must derive the same names, or a job runs twice during an upgrade.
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
		return fmt.Errorf(`the same job as in %s; remove one, or name one with "# tenure: NAME" above it to run both`, place)
	})
}

// distinguish extends the names that several jobs share.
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

// identity returns a digest that is long enough to tell all jobs of a store apart.
func identity(parts []string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return fmt.Sprintf("%x", sum[:6])
}

// variables returns the variables that count, in an order that does not depend on the file.
func (j *Job) variables() []string {
	last := map[string]string{}
	for _, v := range j.Env {
		name, _, _ := strings.Cut(v, "=")
		last[name] = v
	}
	return slices.Sorted(maps.Values(last))
}

var (
	// preludes prepare the command that does the work.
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
	commands, _ := split(command)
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

// withoutPrefix returns a simple command from its program on.
func withoutPrefix(words []string) []string {
	for len(words) > 0 && (assignment.MatchString(words[0]) || slices.Contains(keywords, words[0])) {
		words = words[1:]
	}
	return words
}

// lazyRegexp compiles a large pattern at its first use. Otherwise every process would pay for it at its start.
func lazyRegexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
