package unit

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/childenv"
	"github.com/tenure-go/tenure/internal/host/smallfile"
)

// A container doesn't inherit its unit's environment, so it would not see TENURE_TOKEN and the term's other variables. This file configures
// Podman to pass them in, without any change to the user's unit.

// overrideVariable names a containers.conf that Podman reads after all others.
const overrideVariable = "CONTAINERS_CONF_OVERRIDE"

// passOn is the containers.conf that passes the term's variables to containers. It lists only their names. Podman takes the values from the
// unit's environment, so the file contains no secrets.
var passOn = "[containers]\nenv = [\"" + strings.Join(termVariables, `", "`) + "\", {append=true}]\n"

func (u unit) runsPodman() bool { return strings.HasPrefix(u.client(), "podman") }

// hasContainerInside reports whether Podman keeps the container in the unit's control group, as it does for Quadlet units.
func (u unit) hasContainerInside() bool {
	return u.runsPodman() && slices.Contains(u.startWords(), "--cgroups=split")
}

func (u unit) startWords() []string {
	return strings.Fields(strings.Join(u.commandLines("ExecStart"), " "))
}

// passToken returns a line for the term's environment file that makes Podman pass the token to each new container. If that is not safe, it
// returns warnings instead.
func (f folder) passToken(ctx context.Context, s set) (line string, warnings []string) {
	units := s.where(unit.runsPodman)
	if len(units) == 0 {
		return "", nil
	}
	// A unit with User= cannot read the election's directory, so this file is outside it. The file is never removed, because Podman's
	// cleanup fails without it.
	file := filepath.Join(f.root, "run", "tenure-"+f.key+".containers.conf")
	why := s.noOverride(ctx, f)
	if why == "" {
		err := replaceFile(file, passOn, 0o644)
		if err == nil {
			return overrideVariable + "=" + file + "\n", nil
		}
		why = err.Error()
	}
	for _, u := range units {
		if words := u.startWords(); slices.Contains(words, "run") && !strings.Contains(strings.Join(words, " "), "TENURE_") {
			remedy := `"-e TENURE_TOKEN" after "podman run"`
			if strings.HasSuffix(u.get("SourcePath"), ".container") {
				remedy = `"PodmanArgs=-e TENURE_TOKEN" to [Container] in ` + u.get("SourcePath")
			}
			warnings = append(warnings, fmt.Sprintf("the container of %s does not receive TENURE_TOKEN, because %s; add %s", u.id(), why, remedy))
		}
	}
	return "", warnings
}

// noOverride returns the reason why overrideVariable cannot be set for the units, or "" if it can.
func (s set) noOverride(ctx context.Context, f folder) string {
	settings, _ := systemctl(ctx, "show-environment") // if this fails, starting the units will fail too
	for _, u := range s.units {
		settings += u.get("Environment")
		for _, file := range u.environmentFiles() {
			if file != f.path(envFile) {
				text, _ := smallfile.Read(file) // the file may be optional
				settings += string(text)
			}
		}
	}
	if strings.Contains(settings, overrideVariable+"=") {
		return overrideVariable + " is in use"
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	program := "podman"
	if first := s.where(unit.runsPodman)[0].startWords()[0]; filepath.Base(first) == program {
		program = first
	}
	cmd := exec.CommandContext(ctx, program, "--version")
	cmd.Env, cmd.WaitDelay = childenv.With(), time.Second
	if version, _ := cmd.Output(); !appends(string(version)) { // an error counts as an old version
		return "passing it needs Podman 4.9 or newer"
	}
	return ""
}

// appends reports whether Podman supports {append=true} in containers.conf, given the output of "podman --version". Some older versions
// refuse to run if they see that syntax.
func appends(version string) bool {
	var major, minor int
	_, err := fmt.Sscanf(version, "podman version %d.%d", &major, &minor)
	return err == nil && (major > 4 || major == 4 && minor >= 9)
}
