//go:build unix

package pgstore

import (
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

func TestReplicationThatChangesLaterIsJudged(t *testing.T) {
	t.Parallel()
	srv := pgtest.New(t)
	url := srv.URL("postgres")
	plain, on := open(t, url, Options{}), open(t, url, Options{Synchronous: true})
	await := func(st *Store, warning string, waits bool) {
		t.Helper()
		testenv.Eventually(t, "the warning is: "+warning, func() bool {
			st.settings.Expire()
			got := st.Warning()
			return strings.Contains(got, warning) && (got == "") == (warning == "") && st.Capabilities().FailoverWait == waits
		})
	}
	set(t, srv, "synchronous_standby_names = '*'")
	await(plain, synchronousHint, true)
	await(on, "", false)
	for param, want := range map[string]string{"": synchronousHint, "&synchronous=off": ""} {
		st, err := OpenURL(t.Context(), url+param)
		testenv.Check(t, err)
		if got := st.Warning(); got != want {
			t.Errorf("a URL with %q warns %q", param, got)
		}
		testenv.Check(t, st.Close())
	}
	set(t, srv, "synchronous_standby_names = ''")
	await(plain, "", true)
	await(on, "", true)
}
