//go:build unix

package languages

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

// Each replica is stopped during its first report. The first one has a successor by then, and the others are alone.
func TestRecipeForJobsInGo(t *testing.T) {
	t.Parallel()
	const period = 5 * time.Second
	const slowJob = `
	if r.Job != "shop/report" {
		return nil
	}
	log.Println("began the report for", r.At.Format(time.RFC3339))
	select {
	case <-time.After(2 * time.Second):
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	log.Println("finished the report for", r.At.Format(time.RFC3339))`
	slow := manualProgram{install: func(s *service) { s.installService("// your job", slowJob) }}
	_, line, _ := strings.Cut(commands(t, "programs", "Try it"), "\n")
	line = "exec " + line
	testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
		w := newService(t, slow, pgtest.New(t), "shop")
		testenv.Check(t, os.Symlink("main", w.dir+"/shop"))
		w.env = append(w.env, "ADDRESS=127.0.0.1:0")
		log, hits := "", 0
		stopInReport := func(p *program) {
			p.await("began the report", 1)
			if !strings.Contains(p.out.String(), "finished the report") {
				hits++
			}
			p.stop()
			testenv.Check(t, p.Wait())
			log += p.out.String()
		}
		first := w.start("sh", "-c", line)
		first.await("began the report", 1)
		second := w.start("sh", "-c", line)
		stopInReport(first)
		stopInReport(second)
		stopInReport(w.start("sh", "-c", line))

		began, finished := reportTimes(t, log, "began"), reportTimes(t, log, "finished")
		if !slices.Equal(began, slices.Compact(finished)) {
			t.Fatalf("each report must begin once, and finish:\n%s", log)
		}
		if runs := w.shell(commands(t, "jobs-in-go", "See the runs")); strings.Count(runs, "done") < len(began) {
			t.Fatalf("want %d runs that are done:\n%s", len(began), runs)
		}
		if due := int(began[len(began)-1].Sub(began[0])/period) + 1; len(began) < due || hits < 3 {
			return testenv.Latef("%d of %d times have run, and %d of 3 stops have met a report", len(began), due, hits)
		}
		return nil
	}))
}

// reportTimes returns the sorted scheduled times for which the log has the event.
func reportTimes(t *testing.T, log, event string) (times []time.Time) {
	t.Helper()
	for _, m := range regexp.MustCompile(event+` the report for (\S+)`).FindAllStringSubmatch(log, -1) {
		at, err := time.Parse(time.RFC3339, m[1])
		testenv.Check(t, err)
		times = append(times, at)
	}
	slices.SortFunc(times, time.Time.Compare)
	return times
}
