package once

import (
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/once"
)

func planOf(t testing.TB, line, zone string) (p plan) {
	t.Helper()
	var err error
	if p.zone, err = time.LoadLocation(zone); err == nil && line != "" {
		p.schedule, err = once.Parse(line, p.zone)
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestAZoneVariableThatCronIgnores(t *testing.T) {
	day := time.Date(2026, time.December, 21, 0, 0, 0, 0, time.UTC) // the system is in UTC
	for _, c := range []struct {
		why, line, zone string
		start           time.Duration
		warns           bool
	}{
		{"cron ignores the variable", "0 3 * * *", "Europe/Berlin", 3 * time.Hour, true},
		{"and starts a moment early", "0 3 * * *", "Europe/Berlin", 3*time.Hour - time.Second, true},
		{"and the line sleeps first", "0 3 * * *", "Europe/Berlin", 3*time.Hour + 20*time.Minute, true},
		{"and the zone is half an hour off", "@hourly", "Asia/Kolkata", 3 * time.Hour, true},
		{"cron obeys the variable", "0 3 * * *", "Europe/Berlin", 2 * time.Hour, false},
		{"and the zone is half an hour off", "@hourly", "Asia/Kolkata", 3*time.Hour + 30*time.Minute, false},
		{"and starts a moment early", "@hourly", "Asia/Kolkata", 3*time.Hour + 30*time.Minute - time.Second, false},
		{"both zones have the time", "@hourly", "Europe/Berlin", 3 * time.Hour, false},
		{"the zones agree", "0 3 * * *", "Europe/London", 3 * time.Hour, false},
		{"a start at boot", "0 3 * * *", "Europe/Berlin", 9 * time.Hour, false},
	} {
		if got := warnOtherZone(c.line, planOf(t, c.line, c.zone), time.UTC, day.Add(c.start)); (got != "") != c.warns {
			t.Errorf("%s, %q in %s: warning %q", c.why, c.line, c.zone, got)
		}
	}
}

func TestTimesOfAgain(t *testing.T) {
	now := time.Date(2026, time.December, 22, 12, 0, 0, 0, time.UTC)
	known := []time.Time{time.Date(2026, time.December, 1, 7, 0, 0, 0, time.UTC)}
	const nightly, want = "0 3 * * *", "2026-12-21T02:00:00Z"
	for _, c := range []struct{ line, text, want string }{
		{nightly, want, want},
		{nightly, "2026-12-21 02:00:00Z", want},
		{nightly, "2026-12-21 02:00 UTC", want},
		{nightly, "2026-12-21t03:00:00+01:00", want},
		{nightly, "2026-12-21 03:00:00 +0100", want},
		{nightly, " 2026-12-21  3:00 ", want},
		{nightly, "2026-12-21", want},
		{"", "2026-12-21 03:00", want},
		{nightly, "2026-12-01 08:00", "2026-12-01T07:00:00Z"}, // of an earlier schedule
		{nightly, "2026-12-21 02:00", "not on the schedule, whose next time is 2026-12-21T03:00:00+01:00"},
		{nightly, "2026-12-23 03:00", "in the future"},
		{nightly, "2026-12-23", "in the future"},
		{"@hourly", "2026-12-21", "add the time, as in 2026-12-21T00:00:00+01:00"},
		{"@yearly", "2026-12-21", "no time on that day"},
		{"", "2026-12-21", `add the time, as in "2026-12-21 03:00"`},
		{nightly, "yesterday", "want a time such as"},
	} {
		at, err := planOf(t, c.line, "Europe/Berlin").again(c.text).Past(known, now)
		got := at.UTC().Format(time.RFC3339)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) || (err == nil) != strings.HasSuffix(c.want, "Z") {
			t.Errorf("%q on %q: got %s, want %s", c.text, c.line, got, c.want)
		}
	}
}

// FuzzAgain checks that --again accepts only past times of the schedule.
func FuzzAgain(f *testing.F) {
	for _, text := range []string{"2026-12-21", "2026-12-21 03:00", "2026-12-21T02:00:00.5Z", "0000-01-01", "9999-12-31 03:00 utc", "2072-12-31", ""} {
		f.Add(text)
	}
	p, now := planOf(f, "0 3 * * *", "Europe/Berlin"), time.Date(2026, time.December, 22, 0, 0, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, text string) {
		if at, err := p.again(text).Past(nil, now); err == nil && (at.After(now) || at.In(p.zone).Format("15:04:05.999") != "03:00:00") {
			t.Errorf("%q is read as %v", text, at)
		}
	})
}
