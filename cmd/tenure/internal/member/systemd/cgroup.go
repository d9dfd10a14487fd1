package systemd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
)

// OwnService returns the service in which this process runs, or "".
func OwnService() string {
	if group := OwnGroup(); group != "" {
		return path.Base(group)
	}
	return ""
}

// OwnGroup returns the control group of the service in which this process runs, or "".
func OwnGroup() string {
	text, _ := os.ReadFile("/proc/self/cgroup") // without it, there is no service
	return serviceGroup(string(text))
}

// serviceGroup reads the text of /proc/PID/cgroup.
func serviceGroup(cgroups string) string {
	for _, controller := range []string{"name=systemd", ""} {
		for line := range strings.Lines(cgroups) {
			fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
			if len(fields) != 3 || fields[1] != controller {
				continue
			}
			if group := strings.TrimSuffix(fields[2], "/.control"); strings.HasSuffix(group, ".service") { // .control is for Delegate=
				return group
			}
		}
	}
	return ""
}

// Processes returns the processes in a control group and below it, except this one. A group that does not exist has none.
func Processes(group string) (pids []int, err error) {
	if strings.Trim(group, "/") == "" {
		return nil, nil
	}
	mount := "/sys/fs/cgroup"
	if _, err := os.Stat(mount + "/systemd/cgroup.procs"); err == nil { // version 1
		mount += "/systemd"
	}
	err = filepath.WalkDir(mount+group, func(path string, d fs.DirEntry, err error) error {
		var list []byte
		if err == nil && d.Name() == "cgroup.procs" {
			list, err = os.ReadFile(path)
		}
		for field := range strings.FieldsSeq(string(list)) {
			if pid, _ := strconv.Atoi(field); pid > 0 && pid != os.Getpid() { // 0 is a process of another namespace
				pids = append(pids, pid)
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	return pids, err
}

// ParentOf returns the parent of a process, or 0 if the process is gone.
func ParentOf(pid int) int {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // after an error, the process is gone
	_, rest, _ := strings.Cut(string(status), "\nPPid:\t")
	line, _, _ := strings.Cut(rest, "\n")
	parent, _ := strconv.Atoi(line) // as above
	return parent
}
