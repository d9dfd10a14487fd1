package redact_test

import (
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/secrets/redact"
)

func TestFailureMasksTheValuesOfSecretVariables(t *testing.T) {
	const value = "K7Q2x9Lm4"
	for name, secret := range map[string]bool{
		"API_KEY": true, "PGPASSWORD": true, "SECRET_KEY_BASE": true, "GITHUB_TOKEN": true, "DB_PASS": true, "stripe_key": true, "API_KEY_2": true,
		"MYSQL_PWD": true, "PASSWORD_FILE": false, "PWD": false, "OLDPWD": false, "TENURE_TOKEN": false, "MONKEY": false, "REGION": false,
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, value)
			const text = "login " + value + " refused (" + value + ")"
			want := text
			if secret {
				want = "login xxxxx refused (xxxxx)"
			}
			if got := redact.Failure(text); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestFailureMasksWholeSecretsAndNoShortValues(t *testing.T) {
	t.Setenv("A_KEY", "K7Q2x9Lm")
	t.Setenv("B_KEY", "K7Q2x9Lm-Sesame")
	t.Setenv("C_KEY", "FromAFile\n")
	t.Setenv("D_KEY", "refused")
	if got, want := redact.Failure("K7Q2x9Lm-Sesame and FromAFile refused"), "xxxxx and xxxxx refused"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for n := 240; n < 270; n++ { // the secret crosses the end of what is kept
		if got := redact.Failure(strings.Repeat("a", n) + " K7Q2x9Lm-Sesame"); strings.Contains(got, "K7") {
			t.Errorf("after %d bytes: got %q", n, got)
		}
	}
}
