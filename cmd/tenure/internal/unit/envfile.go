package unit

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// flagsVariable holds more flags for the packaged unit.
const flagsVariable = "FLAGS"

// checkEnvironmentFiles refuses the lines with which systemd would drop flags of the packaged unit, such as another --unit.
func checkEnvironmentFiles(own properties) error {
	if !strings.Contains(own.get("ExecStart"), "$"+flagsVariable) {
		return nil
	}
	for _, file := range own.environmentFiles() {
		text, _ := os.ReadFile(file) //nolint:gosec // the unit names it, and it is optional
		if line, why := lostFlags(string(text)); why != "" {
			return fmt.Errorf("%s, line %d: %s", file, line, why)
		}
	}
	return nil
}

// lostFlags returns the first line that systemd ignores or overwrites, with the remedy. It never quotes a value, which may be a secret.
func lostFlags(text string) (line int, why string) {
	seen := false
	for i, assignment := range strings.Split(text, "\n") {
		name, _, assigns := strings.Cut(assignment, "=")
		name = strings.TrimSpace(name)
		switch words := strings.Fields(name); {
		case !assigns:
		case strings.HasPrefix(name, "\ufeff"):
			return i + 1, "systemd ignores a line that begins with a byte order mark; save the file without one"
		case len(words) == 2 && words[0] == "export":
			return i + 1, `systemd ignores a line with "export"; remove that word`
		case name == flagsVariable && seen:
			return i + 1, "a second FLAGS= replaces the first; put all flags on one line"
		case name == flagsVariable:
			seen = true
		case slices.Contains([]string{"FLAG", "FLAGS", "ARGS", "OPTS", "OPTIONS"}, strings.TrimPrefix(strings.ToUpper(name), "TENURE_")):
			return i + 1, fmt.Sprintf("nothing reads %s; name it FLAGS", name)
		}
	}
	return 0, ""
}
