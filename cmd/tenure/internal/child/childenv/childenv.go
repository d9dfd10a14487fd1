// Package childenv builds the environment for the commands that tenure starts.
package childenv

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/format/cut"
)

// These are the variables that Tenure sets for a child. Each holds "NAME=", to which the caller appends the value.
var (
	ShardEpoch = define("TENURE_SHARD_EPOCH")
	Shard      = define("TENURE_SHARD")
	ShardIndex = define("TENURE_SHARD_INDEX")
	Shards     = define("TENURE_SHARDS")
	Token      = define("TENURE_TOKEN")
	Election   = define("TENURE_ELECTION")
	Member     = define("TENURE_MEMBER")
	Store      = define("TENURE_STORE")
	Group      = define("TENURE_GROUP")
	Endpoint   = define("TENURE_ENDPOINT")
	Missed     = define("TENURE_MISSED")
	State      = define("TENURE_STATE")
	ExitCode   = define("TENURE_EXIT_CODE")
	Tries      = define("TENURE_TRIES")
	Reason     = define("TENURE_REASON")
	Output     = define("TENURE_OUTPUT")
	Event      = define("TENURE_EVENT")
	Role       = define("TENURE_ROLE")
	Leader     = define("TENURE_LEADER")
)

// These are the only such variables that children inherit. A job may start its script through "tenure run --slots", which has no times of
// its own, and the script still needs the job's. A nested job replaces the values with [Set].
const (
	Scheduled = "TENURE_SCHEDULED="
	Previous  = "TENURE_PREVIOUS="
)

// termVariables lists the names of the variables that describe a term. If this process itself runs under a term, its children must not
// inherit that term's values, because they would mistake them for their own.
var termVariables []string

// define adds name to termVariables and returns "name=". This ensures that With clears the variable.
func define(name string) string {
	termVariables = append(termVariables, name)
	return name + "="
}

// With returns this process's environment with vars added. It leaves out inherited term variables, and systemd's variables that are meant
// only for this process. Old values must be removed rather than overridden, because most programs use the first of two variables with the
// same name.
func With(vars ...string) []string {
	env := slices.DeleteFunc(os.Environ(), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return systemd.Private(name) || slices.Contains(termVariables, name)
	})
	for i, v := range env { // make the password file's path absolute, because a child may run in another directory
		if file, ok := strings.CutPrefix(v, stores.PasswordFileEnv+"="); ok && file != "" {
			if abs, err := filepath.Abs(file); err == nil {
				env[i] = stores.PasswordFileEnv + "=" + abs
			}
		}
	}
	return append(env, vars...)
}

// maxValue limits the length of a variable's value. Without a limit, an oversized record in the store could keep hooks from starting. The
// limit is far more than members write, and less than the operating system allows.
const maxValue = 32 << 10

// Value makes text safe for an environment variable by truncating it and replacing NUL bytes.
func Value(text string) string {
	if len(text) > maxValue {
		text = cut.Head(text, maxValue)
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
