package inspect

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/internal/status/web"
	"github.com/tenure-go/tenure/internal/suites/failovertest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// renderAll returns the output of all commands and pages that show a wait.
func renderAll(t *testing.T, st store.Store) string {
	var out strings.Builder
	cmd := &cobra.Command{}
	cmd.SetContext(t.Context())
	cmd.SetOut(&out)
	cmd.SetErr(&out)
	for _, c := range []*cli.Flags{{}, {JSON: true}} {
		e, err := snapshot.Complete(t.Context(), st, tenure.Status{Election: "new"})
		testenv.Check(t, err)
		testenv.Check(t, printStatus(c, cmd, e))
		testenv.Check(t, showAll(c, cmd, st, "mem:"))
		testenv.Check(t, (&jobsFlags{Flags: c}).show(cmd, st, "mem:", nil))
		testenv.Check(t, (&shardsFlags{Flags: c}).one(cmd, st, "orders"))
	}
	checkUnknown(cmd, st, "mem:", "new")
	for _, path := range []string{"/overview.json", "/metrics"} {
		w := httptest.NewRecorder()
		web.Handler(uiPages(st, "mem:"), true).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		out.WriteString(w.Body.String())
	}
	return out.String()
}

func TestAllRenderersShowAWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		registers := regstore.NewMemory()
		st := regstore.New(registers, regstore.Options{})
		t.Cleanup(func() { _ = st.Close() })
		fillStore(t, st)
		testenv.Check(t, failovertest.Promote(t.Context(), registers))
		during := renderAll(t, st)
		time.Sleep(time.Minute) // of virtual time
		after := renderAll(t, st)
		const text, field = `until about \S+ UTC \(in \d\ds\), because the store has failed over`, `"wait":\{"cause":"failover","until":"2000-`
		for _, pattern := range []string{
			"^the election waits " + text, "^tenure: new: the election waits " + text, "^tenure: elections without a leader .*" + text,
			"^payments .*the election waits " + text, "^report .*runs wait " + text, "^orders .*moves of shards wait " + text,
			"^backup, report: runs wait " + text, "^orders: moves of shards wait " + text,
			`^\{"election":"new".*` + field, `^\{"job":"report".*` + field, `^\{"group":"orders".*` + field,
			`"names":\["backup","report"\]`, `"names":\["mail","payments"\]`, `"names":\["orders"\]`,
			`^tenure_store_wait_seconds\{cause="failover"`, `^tenure_job_wait_seconds.*"report"`, `^tenure_group_wait_seconds.*"orders"`,
		} {
			if p := map[string]string{pattern: ""}; factsIn(during, p) == nil || factsIn(after, p) != nil {
				t.Fatalf("want %s only during the wait; got:\n%s\nand then:\n%s", pattern, during, after)
			}
		}
	})
}
