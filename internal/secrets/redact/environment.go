package redact

import (
	"cmp"
	"os"
	"slices"
	"strings"
)

// A program that cannot log in often quotes its key, as in "invalid key K7Q2x9". No pattern recognizes that. But the key usually comes from
// the environment, under a name that says what it is.

// shortestSecret is the length below which a value is not masked, because it would also match ordinary words and numbers.
const shortestSecret = 8

// withoutVariables masks the values of this process's secret variables in text. It reads them each time, because a program may load them
// from a file after it has started.
func withoutVariables(text string) string {
	var found []string
	for _, v := range os.Environ() {
		name, value, _ := strings.Cut(v, "=")
		if value = strings.TrimSpace(value); len(value) >= shortestSecret && isSecretVariable(name) && strings.Contains(text, value) {
			found = append(found, value)
		}
	}
	slices.SortFunc(found, func(a, b string) int { return cmp.Compare(len(b), len(a)) }) // one secret may contain another
	for _, value := range found {
		text = strings.ReplaceAll(text, value, mask)
	}
	return text
}

// isSecretVariable reports whether a name like API_KEY, PGPASSWORD or SECRET_KEY_BASE stands for a secret. PASSWORD_FILE does not, and
// neither do the working directory and the fencing token.
func isSecretVariable(name string) bool {
	if name == "PWD" || name == "OLDPWD" || name == "TENURE_TOKEN" {
		return false
	}
	name = "_" + strings.TrimRight(name, "_0123456789")
	return startOfKey(name) >= 0 || slices.ContainsFunc([]string{"_key", "_pass", "_key_base"}, func(end string) bool {
		return len(name) >= len(end) && strings.EqualFold(name[len(name)-len(end):], end)
	})
}
