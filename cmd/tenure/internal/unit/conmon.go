//go:build unix

package unit

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
)

// Podman has no daemon. Each container is a child of a monitor, conmon, which stays in the unit's control group even if the container has
// another one. The monitor records the container's end. Without that record, Podman's removal fails.

// monitorGrace is the time in which a monitor may record the end of its killed container, and clean up.
const monitorGrace = time.Second

// killContainers kills the containers of the monitors among pids. It returns these monitors.
func killContainers(pids []int) (monitors []int) {
	monitors = slices.DeleteFunc(slices.Clone(pids), func(pid int) bool { return nameOf(pid) != "conmon" })
	if len(monitors) == 0 {
		return nil
	}
	killAll(slices.DeleteFunc(allProcesses(), func(pid int) bool {
		parent := systemd.ParentOf(pid)
		return !slices.Contains(monitors, parent) || mountsOf(pid) == mountsOf(parent) // the runtime, or Podman's clean-up
	}))
	return monitors
}

// monitorsInAnyGroup returns the monitors that the unit has started, in any control group. Rootless Podman moves them to the user's slice.
func (u unit) monitorsInAnyGroup() []int {
	if !u.runsPodman() || u.get("InvocationID") == "" {
		return nil
	}
	return slices.DeleteFunc(allProcesses(), func(pid int) bool {
		if nameOf(pid) != "conmon" {
			return true
		}
		variables, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid)) // after an error, the process is gone
		return !slices.Contains(strings.Split(string(variables), "\x00"), "INVOCATION_ID="+u.get("InvocationID"))
	})
}

// cleansUp reports whether a process is one of the monitors, or runs for it outside its container.
func cleansUp(pid int, monitors []int) bool {
	return slices.ContainsFunc(monitors, func(monitor int) bool { return descendsFrom(pid, monitor) && mountsOf(pid) == mountsOf(monitor) })
}
