//go:build unix

package browser

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// job is a job that has run in the past.
type job struct {
	name, schedule string
	since, until   time.Duration // how long ago its hosts began and stopped
	takes          time.Duration
	last           error // of its last run
	// These change single runs, by the number of later times.
	slow  map[int]time.Duration
	fails map[int]error
}

// ran runs jobs in virtual time, and copies their records into st.
func ran(t *testing.T, st store.Store, jobs ...job) {
	t.Helper()
	now := time.Now().Round(0)
	inPast(t, st, func(t *testing.T, past store.Store) {
		for _, j := range jobs {
			go j.run(t, past, now)
		}
		time.Sleep(time.Until(now) + 2*time.Hour) // of virtual time
	})
}

// inPast calls f with an empty store in virtual time, which begins in 2000, and then copies that store's data into st.
func inPast(t *testing.T, st store.Store, f func(t *testing.T, past store.Store)) {
	t.Helper()
	var records []store.Op
	synctest.Test(t, func(t *testing.T) {
		past := memstore.New()
		defer past.Close()
		f(t, past)
		l, err := past.List(t.Context(), store.Prefix(keyspace.DataPrefix))
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range l.Entries {
			records = append(records, store.Put(e.Key, e.Value, store.NoLease))
		}
	})
	put(t, st, records...)
}

func (j job) run(t *testing.T, st store.Store, now time.Time) {
	s, err := once.Parse(j.schedule, time.UTC)
	if err != nil {
		t.Error(err)
		return
	}
	var times []time.Time
	for at := s.Next(now.Add(-j.since)); at.Before(now.Add(-j.until)); at = s.Next(at) {
		times = append(times, at)
	}
	for i, at := range times {
		if time.Now().After(at) { // the previous run is still at work
			continue
		}
		time.Sleep(time.Until(at)) // of virtual time
		later := len(times) - 1 - i
		r, err := once.Do(t.Context(), st, j.name, s, func(context.Context, once.Run) error {
			time.Sleep(cmp.Or(j.slow[later], j.takes+j.takes*time.Duration(later*7%5)/20)) // of virtual time
			if later == 0 {
				return j.last
			}
			return j.fails[later]
		}, once.Options{Host: fmt.Sprintf("host-%c", 'a'+i%3)})
		if r.Ended.IsZero() {
			t.Errorf("%s has not run: %v", j.name, err)
		}
	}
}

func put(t testing.TB, st store.Store, ops ...store.Op) {
	t.Helper()
	for some := range slices.Chunk(ops, 100) {
		if _, err := st.Commit(t.Context(), store.Tx{Then: some}); err != nil {
			t.Fatal(err)
		}
	}
}

// crashed leaves in the store what stays of a leader that was killed: a term without an end.
func crashed(t testing.TB, st store.Store, election, member string, began time.Duration) {
	t.Helper()
	value, err := (&history.Record{Terms: []history.Term{history.NewTerm(1, member, "", time.Now().Add(-began))}}).Encode(history.MaxSize)
	if err != nil {
		t.Fatal(err)
	}
	put(t, st, store.Put(keyspace.HistoryKey(election), value, store.NoLease))
}

// Jobs have run and a leader has died before the page is served. Their text stays text.
func TestJobsAndAnOutageThatNobodySaw(t *testing.T) {
	t.Parallel()
	const script = `<img src=x onerror="document.body.textContent='broken'">`
	w := newWorld(t)
	st := w.open()
	failure := &once.ExitError{Code: 37, Output: "</pre>" + script + "\r\n\x1b[31mred\x00\u202E\n" + strings.Repeat("x", 900)}
	daily := fmt.Sprintf("0 %d * * *", (time.Now().UTC().Hour()+12)%24) // not while the test runs
	jobs := []job{
		{name: "z " + script, schedule: daily, since: 24 * time.Hour, takes: 3 * time.Second, last: failure},
		{name: strings.Repeat("n", tenure.MaxName), schedule: "@hourly", since: 9 * time.Hour, until: 6 * time.Hour},
	}
	for i := range 30 {
		jobs = append(jobs, job{name: fmt.Sprint("good-", i), schedule: daily, since: 24 * time.Hour})
	}
	ran(t, st, jobs...)
	crashed(t, st, "it's gone", "host-x", time.Hour)
	f := newFleet(t, st)
	f.join("host-a", "")
	f.stand("host-a", "billing", 0)
	f.leader("billing")
	f.hold("host-a", "orders", shard.Options{Count: 4})
	f.hold("host-a", "tenants", shard.Options{Names: []string{script + "1", script + "2", script + "3"}, Max: 2})
	page := open(t, w.ui("127.0.0.1:0").url, screen(360, 740, "light"))
	page.awaitText("#summary", "2 elections, 1 outage. 2 groups, 1 in trouble. 32 jobs, 1 failed, 1 late")
	page.awaitText("main .cards", `tenure history 'it'\''s gone' --clear`)
	page.awaitText("#outages", "host-x crashed or was cut off")
	for _, text := range []string{"z " + script, "exit code 37", "on host-a, took 3 s", "</pre>" + script + "\n" + `\u001b[31mred\u0000\u202e` + "\n"} {
		page.awaitText("#jobs > li:first-child", text)
	}
	value[bool](page, "document.querySelector('#jobs > li:nth-child(2) button').click() === undefined")
	page.awaitText("#jobs > li:nth-child(2) .runs", "missed")
	page.awaitText("#jobs > li:nth-child(5)", "good-2")
	for _, text := range []string{"tenants", "degraded", "2 of 3 shards", "1 without a holder: shard " + script} {
		page.awaitText("#groups > li:first-child", text)
	}
	value[bool](page, "[...document.querySelectorAll('#groups button')].every(b => b.click() === undefined)")
	page.awaitText("#groups > li:first-child .which", script)
	page.awaitText("#groups > li:last-child .which", "0-3")
	if n := value[int](page, "document.querySelectorAll('img, a:not([href^=\"#\"]), iframe, main script').length"); n != 0 {
		t.Errorf("%d elements come from text", n)
	}
	page.expectFits(360)
	if width := value[float64](page, "document.querySelector('#jobs h2').getBoundingClientRect().width"); width < 180 {
		t.Errorf("the name of a job has %v of 360 pixels", width)
	}
	page.awaitText("#more-jobs", "12 jobs are hidden")
	page.do(slash(), chromedp.KeyEvent("good-29"))
	page.awaitText("#jobs > li:only-child", "good-29")
	if err := tenure.NewView(st, "it's gone").ClearHistory(t.Context()); err != nil {
		t.Fatal(err)
	}
	page.awaitText("#summary", "1 election, with a leader")
}

func TestFailingAndStuckShards(t *testing.T) {
	t.Parallel()
	const script = `<img src=x onerror="document.body.remove()">`
	w := newWorld(t)
	f := newFleet(t, w.open())
	f.join("host-a", "")
	f.ail("orders", 8, errors.New(script))
	page := open(t, w.ui("127.0.0.1:0").url, screen(360, 740, "light"))
	for _, text := range []string{"degraded", "6 of 8 shards", "1 stuck: shard 3", "1 failing: shard 7", "tenure depose orders/3", script} {
		page.awaitText("#groups", text)
	}
	page.expectFits(360)
}

// A real replica has a job whose command looks like HTML. It drops another job, and then stops.
func TestJobsOfACrontab(t *testing.T) {
	t.Parallel()
	const script = `echo '<img src=x onerror="document.body.remove()">'`
	w := newWorld(t)
	daily := fmt.Sprintf("0 %d * * * ", (time.Now().UTC().Hour()+12)%24) // not while the test runs
	stays := "# tenure: --show-command\n" + daily + script
	w.file("app.cron", stays+"\n"+daily+"old secret")
	replica := w.cron("app.cron", "shop", "<b>host")
	page := open(t, w.ui("127.0.0.1:0").url, screen(360, 740, "light"))
	page.awaitText("#jobs", script+"\n\napp.cron, line 2")
	page.awaitText("#jobs", "app.cron, line 3")
	w.file("app.cron", "secret nonsense")
	testenv.Check(t, replica.Signal(syscall.SIGHUP))
	page.awaitText("#jobs", "has refused a reload, and keeps its previous jobs: line 1 of ")
	page.awaitText("#summary", "2 outdated")
	w.file("app.cron", stays)
	testenv.Check(t, replica.Signal(syscall.SIGHUP))
	page.awaitText("#retired:not([hidden])", "(1 edited")
	page.awaitText("#jobs > li:only-child", script)
	value[bool](page, "document.querySelector('#jobs button').click() === undefined")
	page.awaitText("#jobs .more", "<b>host")
	page.await("no problem", "document.title === 'Tenure'")
	value[bool](page, "document.querySelector('#retired').click() === undefined")
	page.awaitText("#jobs > li:nth-child(2)", "retired")
	w.file("old.cron", "A=1\n"+stays)
	old := w.cron("old.cron", "shop", "old")
	page.awaitText("#jobs", "one version on <b>host; another on old")
	old.stop()
	replica.stop()
	page.awaitText("#summary", "1 job, 1 without a replica")
	page.awaitText("#jobs > li:first-child", "no replica")
	if value[bool](page, "document.querySelector('img, b') !== null || document.body.innerText.includes('secret')") {
		t.Errorf("an element comes from text, or a hidden command is shown:\n%s", page.text("body"))
	}
	page.expectFits(360)
}

// The page says why a run has failed, why a time had no run, and that a run was slow. A drain of a member that is down is there, too.
func TestTheMorningAfter(t *testing.T) {
	t.Parallel()
	const script = `<img src=x onerror="document.body.remove()">`
	w := newWorld(t)
	st := w.open()
	daily := fmt.Sprintf("0 %d * * *", (time.Now().UTC().Hour()+12)%24) // not while the test runs
	const day = 24 * time.Hour
	ran(t, st, job{
		name: "import", schedule: daily, since: 70 * day, takes: time.Minute,
		slow:  map[int]time.Duration{0: 9 * time.Minute, 5: day + time.Hour},
		fails: map[int]error{60: &once.ExitError{Code: 3, Output: "the disk is full"}, 10: errors.New(script)},
	})
	testenv.Check(t, tenure.Drain(t.Context(), st, "host-z", tenure.Reason{By: "eve", Why: script}))
	page := open(t, w.ui("127.0.0.1:0").url, screen(1100, 750, "light"))
	page.awaitText("#drains", "Drained: host-z by eve: "+script+" (nothing runs there). To end that: tenure undrain host-z")
	page.awaitText("#jobs dl", "took 9 min (slow, usually 1 min 6 s)")
	value[bool](page, "document.querySelector('#jobs button').click() === undefined")
	for _, text := range []string{"missed", "had not ended", script, "exit code 3", "the disk is full", "more done"} {
		page.awaitText("#jobs .runs", text)
	}
	page.awaitText("#jobs .chart", "usually 1 min")
	kinds := value[string](page, "[...document.querySelectorAll('.chart .bars i')].slice(-11).map(e => e.className).join(' ')")
	if want := "failed done done done done slow missed done done done slow"; kinds != want {
		t.Errorf("the last bars are %q, want %q", kinds, want)
	}
	heights := value[[]float64](page, "[...document.querySelectorAll('.chart .bars i')].slice(-6).map(e => e.getBoundingClientRect().height)")
	if heights[0] <= heights[5] || heights[5] <= heights[4] {
		t.Errorf("runs of a day, 9 min and 1 min have the heights %v, %v and %v", heights[0], heights[5], heights[4])
	}
	if !value[bool](page, `[...document.querySelectorAll('.runs > li > time')].every(e => / [A-Z]+([+-][\d:]+)?$/.test(e.textContent))`) {
		t.Errorf("a time has no zone:\n%s", page.text("#jobs .runs"))
	}
	if n := value[int](page, "document.querySelectorAll('img').length"); n != 0 {
		t.Errorf("%d elements come from text", n)
	}
}
