package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/unstopped"
	"github.com/tenure-go/tenure/internal/status/web"
	"github.com/tenure-go/tenure/internal/suites/failovertest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestJSONOfBlockedJob(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		fail := func() {
			work := func(context.Context, once.Run) error { return errors.New("no database") }
			if r, err := once.Do(t.Context(), st, "bill", once.Every(time.Hour), work, once.Options{InOrder: 5}); r.State != once.Failed {
				t.Fatalf("the run is %q: %v", r.State, err)
			}
			time.Sleep(time.Hour) // of virtual time
		}
		start := time.Now()
		fail()
		_, err := once.Skip(t.Context(), st, "bill", start, "sent manually")
		testenv.Check(t, err)
		fail()

		j, err := once.ReadJob(t.Context(), st, "bill")
		testenv.Check(t, err)
		var out strings.Builder
		testenv.Check(t, printJobsJSON(&out, []once.Job{j}, nil, failover.Survey{}, false))
		again, skip := j.Unblock()
		want := fmt.Sprintf(`"in_order":5,"owed":2,"outstanding":["2000-01-01T01:00:00Z","2000-01-01T02:00:00Z"],"blocked":%q,`+
			`"unblock":{"again":%q,"skip":%q},"skipped":[{"from":"2000-01-01T00:00:00Z","to":"2000-01-01T00:00:00Z","reason":"sent manually"}]`,
			j.Blocked, again, skip)
		if !strings.Contains(out.String(), want) {
			t.Errorf("got\n%swant it to contain\n%s", &out, want)
		}
	})
}

func TestTheRouteAndTheCommandsShowTheSameJobs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		registers := regstore.NewMemory()
		st := regstore.New(registers, regstore.Options{})
		t.Cleanup(func() { _ = st.Close() })
		fillStore(t, st)
		lease, err := st.Grant(t.Context(), time.Minute)
		testenv.Check(t, err)
		var r unstopped.Reporter
		defer r.Close()
		r.SetStore(st)
		r.SetSession("b", lease.ID)
		r.Set("report", "exit code 1")
		time.Sleep(20 * time.Second) // of virtual time
		testenv.Check(t, failovertest.Promote(t.Context(), registers))

		var out strings.Builder
		cmd, flags := &cobra.Command{}, &cli.Flags{JSON: true}
		cmd.SetContext(t.Context())
		cmd.SetOut(&out)
		cmd.SetErr(t.Output())
		testenv.Check(t, (&jobsFlags{Flags: flags}).show(cmd, st, "mem:", nil))
		want := out.String()
		if strings.Count(want, `"wait":{"cause":"failover"`) != 2 || strings.Count(want, `"unstopped":[`) != 1 {
			t.Fatalf("want two jobs that wait, one of them with unstopped work; got:\n%s", want)
		}

		w := httptest.NewRecorder()
		web.Handler(uiPages(st, "mem:"), true).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/jobs", nil))
		var route struct{ Jobs []json.RawMessage }
		testenv.Check(t, json.Unmarshal(w.Body.Bytes(), &route))
		var got strings.Builder
		for _, job := range route.Jobs {
			got.WriteString(string(job) + "\n")
		}
		if got.String() != want {
			t.Errorf("/v1/jobs has\n%swant those of tenure jobs --json:\n%s", &got, want)
		}

		out.Reset()
		testenv.Check(t, showAll(flags, cmd, st, "mem:"))
		_, report, _ := strings.Cut(strings.TrimSpace(want), "\n") // the status leaves out the other job, which is idle
		if !strings.Contains(out.String(), `"job":`+report) {
			t.Errorf("tenure status --json lacks the job\n%s\ngot:\n%s", report, &out)
		}
	})
}
