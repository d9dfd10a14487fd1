package testenv

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// CPUTime returns the processor time of a running process and its descendants, without threads that have ended.
// It reads the nanoseconds of Linux's scheduler, because an idle process uses few whole ticks.
func (p *Process) CPUTime() time.Duration { return cpuOf(strconv.Itoa(p.Cmd.Process.Pid)) }

func cpuOf(pid string) (sum time.Duration) {
	threads, _ := filepath.Glob("/proc/" + pid + "/task/*") // the pattern is valid
	for _, thread := range threads {
		stat, _ := os.ReadFile(thread + "/schedstat") // empty if the thread has ended
		var used time.Duration
		if _, err := fmt.Sscan(string(stat), &used); err == nil {
			sum += used
		}
		children, _ := os.ReadFile(thread + "/children")
		for child := range strings.FieldsSeq(string(children)) {
			sum += cpuOf(child)
		}
	}
	return sum
}
