package unit

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// check refuses a set that Tenure could not start, or could not stop for certain. dropIn is the name of this member's gate.
func (s set) check(dropIn string) error {
	for _, u := range s.units {
		if why := s.objection(u, dropIn); why != "" {
			return fmt.Errorf("cannot manage %s: %s", u.id(), why)
		}
	}
	return nil
}

// objection returns the reason to refuse a unit, with its remedy, or "".
func (s set) objection(u unit, dropIn string) string {
	loaded := u.is("LoadState", "loaded")
	switch {
	case !loaded && !u.named: // such a part cannot start
		return ""
	case u.is("LoadState", "not-found"):
		return "it does not exist on this host; install it, or look for its name in \"systemctl list-unit-files\""
	case u.is("LoadState", "masked"):
		return fmt.Sprintf("it is masked; run \"systemctl unmask %s\"", u.id())
	case !loaded:
		return fmt.Sprintf("systemd cannot load it; \"systemctl status %s\" says why", u.id())
	case slices.Contains([]string{"device", "slice", "scope"}, u.kind()) || u.is("UnitFileState", "transient"):
		return "systemd cannot start it again after a stop; name a service that has a unit file"
	case u.id() == s.own.id() || strings.HasPrefix(u.id(), "tenure-unit@"):
		return "it is the unit of a member; name the unit that does the work"
	case neededByMember(u):
		return "the member itself needs it, or starts after it at boot; name a service that starts after the network is online"
	case u.is("CanStop", "no") || u.named && u.is("CanStart", "no"):
		return "it refuses a start or stop by systemctl; remove its RefuseManualStart= and RefuseManualStop="
	case u.is("Accept", "yes"):
		return "each of its connections is a unit of its own, which would go on after a hand-over; use a socket with Accept=no"
	case u.named && u.kind() == "target" && len(u.list("ConsistsOf")) == 0:
		return fmt.Sprintf("stopping this target stops nothing; give its units PartOf=%s, or name each with --unit", u.id())
	case u.named && u.is("Type", "oneshot") && u.is("RemainAfterExit", "no"):
		return "it ends by itself; name its timer instead, or give it RemainAfterExit=yes if its work goes on"
	}
	for _, file := range u.list("DropInPaths") {
		if name := path.Base(file); strings.HasPrefix(name, dropInPrefix) && name != dropIn {
			other := strings.TrimSuffix(strings.TrimPrefix(name, dropInPrefix), ".conf")
			return fmt.Sprintf("the election %s manages it already; disable that member, or give one member all units with --unit", other)
		}
	}
	return unstoppable(u)
}

// neededByMember reports whether a service belongs to the base of the host.
func neededByMember(u unit) bool {
	base := []string{"sysinit.target", "basic.target", "network-pre.target", "network.target", "network-online.target"}
	before := slices.ContainsFunc(u.list("Before"), func(name string) bool { return slices.Contains(base, name) })
	return u.kind() == "service" && before || slices.Contains(base, u.id()) || strings.HasPrefix(u.id(), "dbus.")
}

// unstoppable objects to a unit whose container would survive its kill. A kill skips ExecStop=, but not ExecStopPost=.
func unstoppable(u unit) string {
	client := u.client()
	switch {
	case !strings.HasPrefix(client, "docker") && !strings.HasPrefix(client, "podman") && client != "nerdctl":
		return ""
	case len(u.commandLines("ExecStopPost")) > 0, u.stateless() && len(u.commandLines("ExecStop")) > 0:
		return ""
	}
	return fmt.Sprintf("killing it would end only the client %s; add a line such as \"ExecStopPost=%s\" with \"systemctl edit %s\", "+
		"or \"ExecStopPost=true\" if no container outlives the client", client, removal(u, client), u.id())
}

// removal returns an example of a command that ends a unit's containers.
func removal(u unit, client string) string {
	switch line := strings.Join(u.commandLines("ExecStart"), " "); {
	case strings.HasSuffix(client, "-compose"):
		return client + " down -t 0"
	case strings.Contains(line, " compose "):
		return client + " compose down -t 0"
	}
	return client + " rm -f NAME"
}
