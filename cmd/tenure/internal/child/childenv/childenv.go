// Package childenv makes the environment of the commands that tenure starts.
package childenv

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
)

// termVariables lists the variables that Tenure sets for a child. If this process itself runs under another
// leadership, it does not pass on the variables of that leadership.
var termVariables = []string{
	"TENURE_ELECTION", "TENURE_MEMBER", "TENURE_TOKEN", "TENURE_ENDPOINT", "TENURE_STORE",
	"TENURE_EVENT", "TENURE_ROLE", "TENURE_LEADER", "TENURE_REASON",
	"TENURE_GROUP", "TENURE_SHARD", "TENURE_SHARD_INDEX", "TENURE_SHARDS", "TENURE_SHARD_EPOCH",
	"TENURE_STATE", "TENURE_EXIT_CODE", "TENURE_TRIES", "TENURE_OUTPUT", "TENURE_MISSED",
}

// With returns the environment of this process with vars added, and without the variables of a term
// and those meant only for this process. Old values are removed, because most programs use the first
// of two variables with the same name.
func With(vars ...string) []string {
	env := slices.DeleteFunc(os.Environ(), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return systemd.Private(name) || slices.Contains(termVariables, name)
	})
	for i, v := range env { // a child may run in another folder
		if file, ok := strings.CutPrefix(v, stores.PasswordFileEnv+"="); ok && file != "" {
			if abs, err := filepath.Abs(file); err == nil {
				env[i] = stores.PasswordFileEnv + "=" + abs
			}
		}
	}
	return append(env, vars...)
}

// maxValue is far more than members write, and less than the system's limit for one variable.
// Without it, an oversized record in the store could keep the hooks from starting.
const maxValue = 32 << 10

// Value makes a text fit for an environment variable: it shortens long texts and replaces NUL.
func Value(text string) string {
	if len(text) > maxValue {
		text = strings.ToValidUTF8(text[:maxValue], "")
	}
	return strings.ReplaceAll(text, "\x00", "\uFFFD")
}

// Set returns a copy of env in which vars replace the variables of the same names.
func Set(env []string, vars ...string) []string {
	env = slices.Clone(env)
	for _, v := range vars {
		name, _, _ := strings.Cut(v, "=")
		env = append(slices.DeleteFunc(env, func(old string) bool { return strings.HasPrefix(old, name+"=") }), v)
	}
	return env
}
