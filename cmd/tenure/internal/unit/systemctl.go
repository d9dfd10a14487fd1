package unit

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/childenv"
)

// callTimeout is the timeout for one systemctl call. It is long because any call blocks while a daemon-reload is in progress.
const callTimeout = 2 * time.Minute

func systemctl(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "systemctl", append([]string{"--no-ask-password", "--no-pager"}, args...)...)
	cmd.Env, cmd.Stderr, cmd.WaitDelay = childenv.With("TZ=UTC"), &stderr, time.Second
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("systemctl %s: %s", args[0], cmp.Or(strings.Join(strings.Fields(stderr.String()), " "), err.Error()))
	}
	return string(out), nil
}

// HostShutsDown reports whether systemd is shutting down the host. It returns false if systemctl fails.
func HostShutsDown(ctx context.Context) bool {
	out, _ := systemctl(ctx, "show", "--property=SystemState", "--value")
	return strings.TrimSpace(out) == "stopping"
}

// IsRestarting reports whether systemd has a job to restart the named unit. It returns false if systemctl fails.
func IsRestarting(ctx context.Context, name string) bool {
	out, _ := systemctl(ctx, "list-jobs", "--no-legend", "--", name)
	return name != "" && slices.Contains(strings.Fields(out), "restart")
}

// queue queues a start or stop job for the units, without waiting for it to finish.
func queue(ctx context.Context, verb, mode string, names []string) error {
	if len(names) == 0 {
		return nil
	}
	_, err := systemctl(ctx, append([]string{verb, "--no-block", "--job-mode=" + mode, "--"}, names...)...)
	return err
}

// properties holds what "systemctl show" says about one unit. Only EnvironmentFiles and the Exec properties have several values.
type properties map[string][]string

const shown = "Id,LoadState,ActiveState,SubState,Result,Job,UnitFileState,CanStart,CanStop,DropInPaths," +
	"ConsistsOf,BindsTo,BoundBy,TriggeredBy,Triggers,Wants,Requires,WantedBy,RequiredBy,Before,After,Accept,Where," +
	"FragmentPath,SourcePath,Environment,EnvironmentFiles,PAMName,InvocationID,TimeoutStopUSec," +
	"Type,RemainAfterExit,MainPID,ExecMainPID,ControlPID,ControlGroup,NRestarts,ExecStartPre,ExecStart,ExecStop,ExecStopPost"

// show returns the properties of the named units, in the same order.
func show(ctx context.Context, names ...string) ([]properties, error) {
	out, err := systemctl(ctx, append([]string{"show", "--property=" + shown, "--"}, names...)...)
	if err != nil {
		return nil, err
	}
	all := parse(out)
	if len(all) != len(names) {
		return nil, fmt.Errorf("systemctl show returned %d units, expected %d", len(all), len(names))
	}
	return all, nil
}

// parse parses the output of "systemctl show", in which blank lines separate units. An Exec command can itself contain newlines, even blank
// lines, so it is read up to its closing brace.
func parse(text string) []properties {
	var all []properties
	p, pending := properties{}, ""
	for line := range strings.Lines(text + "\n") {
		pending += line
		name, value, _ := strings.Cut(strings.TrimSuffix(pending, "\n"), "=")
		switch {
		case strings.HasPrefix(value, "{ path=") && !strings.HasSuffix(line, " }\n"):
			continue
		case name != "":
			p[name] = append(p[name], value)
		case len(p) > 0:
			all = append(all, p)
			p = properties{}
		}
		pending = ""
	}
	return all
}

func (p properties) get(name string) string { return strings.Join(p[name], "\n") }

func (p properties) is(name string, values ...string) bool {
	return slices.Contains(values, p.get(name))
}

func (p properties) number(name string) int {
	n, _ := strconv.Atoi(p.get(name)) // 0 if this type of unit has no such property
	return n
}

// list returns the items of a property. systemctl quotes an item that has a backslash.
func (p properties) list(name string) []string {
	items := strings.Fields(p.get(name))
	for i, item := range items {
		if plain, err := strconv.Unquote(item); err == nil {
			items[i] = plain
		}
	}
	return items
}

func (p properties) id() string { return p.get("Id") }

// kind returns the type of the unit, such as "service".
func (p properties) kind() string { return strings.TrimPrefix(path.Ext(p.id()), ".") }

func (p properties) hasDropIn(name string) bool {
	return slices.ContainsFunc(p.list("DropInPaths"), func(file string) bool { return path.Base(file) == name })
}

func (p properties) environmentFiles() (files []string) {
	for _, value := range p["EnvironmentFiles"] {
		file, _, _ := strings.Cut(value, " (ignore_errors=")
		files = append(files, file)
	}
	return files
}

// commandLines returns the commands of an Exec property.
func (p properties) commandLines(name string) (lines []string) {
	for _, command := range p[name] {
		if _, line, ok := strings.Cut(command, " ; argv[]="); ok {
			line, _, _ = strings.Cut(line, " ; ignore_errors=")
			lines = append(lines, line)
		}
	}
	return lines
}

// commandsSucceeded reports whether all commands of an Exec property have run, and none has failed.
func (p properties) commandsSucceeded(name string) bool {
	notRun := func(command string) bool { return strings.Contains(command, " ; code=(null) ; ") }
	return len(p[name]) > 0 && !slices.ContainsFunc(p[name], notRun) && !p.commandFailed(name)
}

// commandFailed reports whether the last run of ExecStop or ExecStopPost failed. Commands with a "-" prefix, whose errors systemd ignores,
// don't count.
func (p properties) commandFailed(name string) bool {
	return slices.ContainsFunc(p[name], func(command string) bool {
		_, run, checked := strings.Cut(command, " ; ignore_errors=no ; ")
		return checked && !strings.Contains(run, " ; code=(null) ; ") && (!strings.Contains(run, " ; code=exited ; status=0") || p.timedOut(run))
	})
}

// timedOut reports whether a run of a stop command hit TimeoutStopSec=. The exit code doesn't show that, because Podman 4.3 and some
// scripts exit with 0 on TERM. Neither does the unit's Result, which records only the first failure.
func (p properties) timedOut(run string) bool {
	limit, err := time.ParseDuration(strings.NewReplacer(" ", "", "min", "m").Replace(p.get("TimeoutStopUSec")))
	if err != nil { // "infinity", or a value in days
		return false
	}
	// Allow some slack: the times are in whole seconds, and systemd starts its timer slightly before the command.
	took := timeOf(run, "stop_time").Sub(timeOf(run, "start_time"))
	return took > 0 && took >= limit.Truncate(time.Second)*9/10
}

func timeOf(run, field string) time.Time {
	_, text, _ := strings.Cut(run, field+"=[")
	text, _, _ = strings.Cut(text, "]")
	at, _ := time.Parse("Mon 2006-01-02 15:04:05 MST", text) // "n/a" yields the zero time
	return at
}
