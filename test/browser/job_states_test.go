//go:build unix

package browser

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/status/web"
	"github.com/tenure-go/tenure/internal/status/web/overview"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// dailyLater returns a daily schedule that is not due while the test runs.
func dailyLater() string { return fmt.Sprintf("0 %d * * *", (time.Now().UTC().Hour()+12)%24) }

// runNow runs a job once, outside its schedule.
func runNow(t *testing.T, st store.Store, job string, work func() error) {
	t.Helper()
	opts := once.Options{Host: "host-a", Member: tenure.Options{TTL: tenure.MaxTTL, History: true}}
	if r, err := once.Now(t.Context(), st, job, func(context.Context, once.Run) error { return work() }, opts); r.Ended.IsZero() {
		t.Errorf("%s has not run: %v", job, err)
	}
}

func TestMissedTimesDoNotHideOlderFailure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const day = 24 * time.Hour
	ran(t, w.open(), job{
		name: "import", schedule: dailyLater(), since: 70 * day, takes: time.Minute,
		slow:  map[int]time.Duration{40: day + time.Hour, 44: day + time.Hour, 48: day + time.Hour}, // each misses a time
		fails: map[int]error{60: &once.ExitError{Code: 3, Output: "the disk is full"}},
	})
	page := open(t, w.ui("127.0.0.1:0").url)
	page.awaitText("#jobs", "import")
	linkRun(page, "location.hash = 'job=import'")
	page.awaitText("#jobs .runs", "the disk is full")
	if n := value[int](page, "document.querySelectorAll('.runs > .missed').length"); n != 3 {
		t.Errorf("%d missed times are listed, want 3", n)
	}
}

func TestPausedAndRecoveredJobsAreFound(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	st := w.open()
	var names []string
	for i := range 26 {
		names = append(names, fmt.Sprint("job-", i))
	}
	linkJobs(t, st, names...)
	testenv.Check(t, tenure.NewView(st, "job-24").Pause(t.Context(), tenure.Reason{}))
	for _, result := range []error{errors.New("no disk"), nil} {
		runNow(t, st, "job-25", func() error { return result })
	}
	page := open(t, w.ui("127.0.0.1:0").url)
	page.awaitText("#summary", "26 jobs, 1 paused, 1 failed and recovered")
	for fragment, cards := range map[string][]string{
		"#search=paused": {"jobs:job-24"}, "#search=failed": {"jobs:job-25"}, "#problems=1": {"jobs:job-24", "jobs:job-25"},
	} {
		linkRun(page, fmt.Sprintf("location.hash = %q", fragment))
		linkAwait(page, fragment, cards...)
	}
}

func TestPausedOrDrainedJobHasNoNextRun(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.file("app.cron", "# tenure: backup\n"+dailyLater()+" true")
	w.cron("app.cron", "shop", "host-a")
	w.cron("app.cron", "shop", "host-b")
	page := open(t, w.ui("127.0.0.1:0").url, screen(1280, 800, "light"))
	linkRun(page, "location.hash = 'job=shop/backup'")
	const state, next, replicas = "#jobs dl > :nth-child(1) > dd", "#jobs dl > :nth-child(4) > dd", "#jobs dl > :nth-child(5) > dd"
	expectNoNextRun := func() {
		t.Helper()
		if page.text(next) != "" || strings.Contains(page.text("#jobs .more"), "Next run") {
			t.Errorf("the job has a next run:\n%s", page.text("#jobs"))
		}
	}
	run := func(args ...string) {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), command.path, append(args, "--yes", "--store", w.store)...).CombinedOutput(); err != nil {
			t.Fatalf("%q: %v: %s", args, err, out)
		}
	}
	page.awaitText(replicas, "2 live")
	run("pause", "shop/backup")
	page.awaitText(state, "paused")
	expectNoNextRun()
	run("unpause", "shop/backup")
	run("drain", "--host", "host-a")
	page.awaitText(replicas, "1 live, 1 drained")
	page.awaitText(next, "in ")
	run("drain", "--host", "host-b")
	page.awaitText(replicas, "2 drained")
	page.awaitText(state, "drained")
	page.awaitText("#jobs .more", "host-a (drained), host-b (drained)")
	page.awaitText("#summary", "1 job, 1 drained. 2 drains")
	expectNoNextRun()
}

// A job can be blocked by its limit alone, while its last run is a success.
func TestBlockedJobShowsHowToUnblockIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	st := w.open()
	const day, reason = 24 * time.Hour, "<b>sent</b> manually"
	daily, err := once.Parse(dailyLater(), time.UTC)
	testenv.Check(t, err)
	first := daily.Next(time.Now().Add(-6 * day))
	inPast(t, st, func(t *testing.T, past store.Store) {
		time.Sleep(time.Until(first)) // of virtual time
		_, err := once.Do(t.Context(), past, "over", daily, func(context.Context, once.Run) error { return nil }, once.Options{InOrder: 2})
		testenv.Check(t, err)
		for i := range 2 {
			work := func(context.Context, once.Run) error { return errors.New("no database") }
			if r, err := once.Do(t.Context(), past, "<i>bill", daily, work, once.Options{InOrder: 100}); r.State != once.Failed {
				t.Fatalf("the run is %q: %v", r.State, err)
			}
			time.Sleep(day) // of virtual time
			if i == 0 {
				_, err := once.Skip(t.Context(), past, "<i>bill", first, reason)
				testenv.Check(t, err)
			}
		}
	})
	page := open(t, w.ui("127.0.0.1:0").url, screen(1280, 800, "light"))
	page.awaitText("#summary", "2 jobs, 2 blocked, 1 failed")
	linkExpect(page, "two problems in the title, and nothing green", "document.title.startsWith('(2)') && !document.querySelector('#jobs .good')")
	for name, texts := range map[string][]string{
		"<i>bill": {"5 outstanding times", "Repeat the run", reason},
		"over":    {"more than 2 outstanding times", "Raise the limit"},
	} {
		j, err := once.ReadJob(t.Context(), st, name)
		testenv.Check(t, err)
		again, skip := j.Unblock()
		linkRun(page, fmt.Sprintf("location.hash = new URLSearchParams({job: %q})", name))
		for _, text := range append(texts, j.Blocked, again, skip) {
			page.awaitText("#jobs", text)
		}
	}
}

func TestSelectionSurvivesNextRun(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	st := w.open()
	fail := func() error { return &once.ExitError{Code: 3, Output: "the disk is full"} }
	runNow(t, st, "backup", fail)
	page := open(t, w.ui("127.0.0.1:0").url, screen(1280, 800, "light"))
	page.awaitText("#jobs pre", "the disk is full")
	linkRun(page, "{ const text = document.querySelector('#jobs pre').firstChild; getSelection().setBaseAndExtent(text, 4, text, 16) }")
	expectSelection := func() {
		t.Helper()
		linkExpect(page, "the same selection in the oldest run",
			"getSelection().toString() === 'disk is full' && document.querySelector('.runs > :last-child').contains(getSelection().anchorNode)")
	}
	finish, finished := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(finished)
		runNow(t, st, "backup", func() error {
			select {
			case <-finish:
			case <-t.Context().Done():
			}
			return fail()
		})
	}()
	t.Cleanup(func() { <-finished })
	page.awaitText("#jobs .runs", "running")
	expectSelection()
	close(finish)
	page.await("two failures", "document.querySelectorAll('#jobs pre').length === 2")
	expectSelection()
}

// A cause is stored with its times in UTC. A command in it must stay as it is, and so must a program's output.
func TestCausesShowLocalTimes(t *testing.T) {
	t.Parallel()
	const stamp, command = "2026-01-05T03:00:00Z", "tenure jobs backup --run --again 2026-01-05T03:00:00Z"
	at := time.Date(2026, 1, 6, 3, 0, 0, 0, time.UTC)
	server := httptest.NewServer(web.Handler(web.Pages{Overview: func(context.Context) (*overview.Document, error) {
		return &overview.Document{Elections: []overview.Election{}, Groups: []overview.Group{}, Jobs: []overview.Job{{
			Name: "backup", Failed: true, Runs: []overview.Run{
				{At: at, State: "missed", Why: "the run for " + stamp + " on <b>host had not ended"},
				{At: at, State: "missed", Why: "no replica was running and connected to the store; host-a started at " + stamp},
				{At: at, Began: at, State: "lost", Host: "host-a", Why: command, Output: "started at " + stamp},
			},
		}}}, nil
	}}, true))
	t.Cleanup(server.Close)
	page := open(t, server.URL, chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Asia/Tokyo"})
		return err
	}))
	for _, text := range []string{"12:00 GMT+9 on <b>host had not ended", command, "started at " + stamp} {
		page.awaitText("#jobs .runs", text)
	}
	page.awaitText("#jobs .runs > :nth-child(2) > p", "12:00 GMT+9")
}
