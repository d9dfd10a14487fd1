package unit

import (
	"context"
	"slices"
	"strings"
)

// creates reports whether the unit only creates a network or a volume of Podman, as that of a quadlet does.
func (u unit) creates(kind string) bool {
	lines := u.commandLines("ExecStart")
	return len(lines) == 1 && strings.Contains(lines[0], "podman "+kind+" create --ignore ")
}

// restoreNetworks creates the networks of quadlets again. They are idle while another host leads, so "podman system prune" deletes
// them, and their units stay active. The restart reaches no other unit. If it fails, the start of the container says why.
func (s set) restoreNetworks(ctx context.Context) {
	var names []string
	for _, u := range s.where(unit.runsPodman) {
		names = append(names, slices.DeleteFunc(u.list("Requires"), func(name string) bool { return !strings.HasSuffix(name, "-network.service") })...)
	}
	if len(names) == 0 {
		return
	}
	slices.Sort(names)
	networks, _ := show(ctx, slices.Compact(names)...)
	for _, p := range networks {
		if u := (unit{properties: p}); u.active() && u.creates("network") && len(u.commandLines("ExecStop"))+len(u.commandLines("ExecStopPost")) == 0 {
			_, _ = systemctl(ctx, "restart", "--job-mode=ignore-dependencies", "--", u.id())
		}
	}
}
