package footprint

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"syscall"
)

// mapping is a part of this process's memory.
type mapping struct {
	from, to uintptr
	file     string // device and inode
	clean    bool   // it is read-only, and no page differs from the file, as one would after a relocation or with a breakpoint
}

// unmapProgram drops the clean mappings of the program's file. Without /proc it does nothing.
func unmapProgram() {
	all, code := mappings(), reflect.ValueOf(mappings).Pointer()
	own := slices.IndexFunc(all, func(m mapping) bool { return m.from <= code && code < m.to })
	for _, m := range all {
		if own >= 0 && m.file == all[own].file && m.clean {
			_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, m.from, m.to-m.from, syscall.MADV_DONTNEED) // after an error the pages stay
		}
	}
}

// mappings returns the mappings of files; see proc_pid_smaps(5).
func mappings() (all []mapping) {
	text, _ := os.ReadFile("/proc/self/smaps") // a part of it is enough
	var m mapping
	for line := range strings.Lines(string(text)) {
		switch f := strings.Fields(line); {
		case len(f) < 2:
		case !strings.HasSuffix(f[0], ":"): // addresses, rights, offset, device, inode, path
			m = mapping{}
			if _, err := fmt.Sscanf(f[0], "%x-%x", &m.from, &m.to); err == nil && len(f) > 4 && f[4] != "0" {
				m.file, m.clean = f[3]+" "+f[4], !strings.Contains(f[1], "w")
			}
		case f[0] == "Anonymous:":
			m.clean = m.clean && f[1] == "0"
		case f[0] == "Swap:" && m.file != "": // it follows Anonymous
			m.clean = m.clean && f[1] == "0"
			all = append(all, m)
		}
	}
	return all
}
