package unit

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/stopcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
)

// maxName is systemd's limit for the name of a unit.
const maxName = 255

var (
	allKinds  = strings.Fields("service socket target timer path mount automount swap device slice scope")
	validName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w:\\-][\w:\\.@-]*$`) })
)

// Name completes the name of a unit as systemctl does.
func Name(given string) (string, error) {
	name := strings.TrimSpace(given)
	if !slices.Contains(allKinds, strings.TrimPrefix(path.Ext(name), ".")) {
		name += ".service"
	}
	switch {
	case !validName().MatchString(name) || len(name) > maxName:
		return "", fmt.Errorf("invalid --unit %.80q: want the name of one unit, such as nginx or web.target; repeat --unit for several", given)
	case strings.HasSuffix(name, "@"+path.Ext(name)):
		return "", fmt.Errorf("invalid --unit %q: it is a template; name one of its instances", given)
	}
	return name, nil
}

// unit is a unit of the set.
type unit struct {
	properties
	named  bool
	group  int  // the position of the named unit that it belongs to
	daemon bool // see selection.Daemons
}

// set has the units at one moment. Each named unit comes before the rest of its group.
type set struct {
	units []unit
	own   properties // of the member's unit; nil if it has none
}

// selection names the units to manage, and remembers the rest of their set.
type selection struct {
	Named []string
	Own   string   // the member's unit, or ""
	Known []string // the set at the last call of read
	// Daemons has the services that were seen to run processes of which systemd watches none, as with a SysV script.
	Daemons []string
}

// read returns the present set. It calls systemctl once, unless the set has grown.
func (s *selection) read(ctx context.Context) (set, error) {
	seen := map[string]properties{}
	missing := slices.Concat(s.Named, s.Known, strings.Fields(s.Own))
	var found set
	for len(missing) > 0 {
		slices.Sort(missing)
		missing = slices.Compact(missing)
		all, err := show(ctx, missing...)
		if err != nil {
			return set{}, err
		}
		for i, p := range all {
			seen[missing[i]] = p
		}
		found.units, missing = collect(s.Named, seen)
	}
	found.own = seen[s.Own]
	s.Known = ids(found.units)
	for i, u := range found.units {
		unwatched := u.is("Type", "forking") && u.stateless() && u.active() && !u.hasJob()
		if unwatched && !slices.Contains(s.Daemons, u.id()) && u.hasProcesses() {
			s.Daemons = append(s.Daemons, u.id())
		}
		found.units[i].daemon = slices.Contains(s.Daemons, u.id())
	}
	return found, nil
}

// collect follows the named units to the rest of their set. It also returns the names that seen lacks.
func collect(named []string, seen map[string]properties) (units []unit, missing []string) {
	taken := map[string]bool{}
	add := func(name string, u unit) {
		u.properties = seen[name]
		switch {
		case u.properties == nil:
			missing = append(missing, name)
		case !taken[u.id()]: // a name may be an alias
			taken[u.id()] = true
			units = append(units, u)
		}
	}
	for i, name := range named {
		add(name, unit{named: true, group: i})
	}
	for i := 0; i < len(units); i++ { //nolint:intrange // the list grows
		u := units[i]
		for _, name := range slices.Concat(u.list("ConsistsOf"), u.list("TriggeredBy"), u.list("Triggers")) {
			add(name, unit{group: u.group})
		}
	}
	return units, missing
}

// where returns the units that meet a condition.
func (s set) where(ok func(unit) bool) []unit {
	return slices.DeleteFunc(slices.Clone(s.units), func(u unit) bool { return !ok(u) })
}

// triggersOf returns the sockets, timers and paths that start u.
func (s set) triggersOf(u unit) []unit {
	return s.where(func(t unit) bool { return slices.Contains(u.list("TriggeredBy"), t.id()) })
}

func ids(units []unit) []string {
	names := make([]string, len(units))
	for i, u := range units {
		names[i] = u.id()
	}
	return names
}

func listed(units []unit) string { return strings.Join(ids(units), ", ") }

func (u unit) isTrigger() bool {
	return slices.Contains([]string{"socket", "timer", "path", "automount"}, u.kind())
}

func (u unit) enabled() bool { return u.is("UnitFileState", "enabled", "enabled-runtime") }

func (u unit) active() bool { return u.is("ActiveState", "active", "reloading", "refreshing") }

func (u unit) failed() bool { return u.is("ActiveState", "failed") }

func (p properties) hasJob() bool { return p.number("Job") != 0 }

// idle reports whether systemd regards the unit as stopped. With KillMode=process, it may still have processes.
func (u unit) idle() bool { return u.is("ActiveState", "inactive", "failed") && !u.hasJob() }

func (u unit) stopped() bool { return u.idle() && !u.hasProcesses() }

// hasProcesses is also true if the control group cannot be read.
func (u unit) hasProcesses() bool {
	pids, err := systemd.Processes(u.get("ControlGroup"))
	return err != nil || len(pids) > 0
}

// stateless reports whether the unit's work has no main process, as with an address or a mount. Only the unit's own stop ends such work.
func (u unit) stateless() bool {
	return u.kind() != "service" || u.is("Type", "oneshot") || u.is("RemainAfterExit", "yes") && u.number("ExecMainPID") == 0 && !u.daemon
}

// client returns the program, such as docker, through which the unit starts work outside its control group, or "".
func (u unit) client() string {
	return stopcmd.Options{}.Client(strings.Join(u.commandLines("ExecStart"), "\n"))
}
