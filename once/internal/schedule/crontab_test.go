package schedule

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // for hosts without it

	"github.com/tenure-go/tenure"
)

func TestCrontab(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		line, zone, after string
		next              []string // of the clocks in the zone
	}{
		{"0 3 * * *", "Europe/Berlin", "2026-12-21 03:00", []string{"2026-12-22 03:00 CET", "2026-12-23 03:00 CET"}},
		{"*/20 * * * *", "UTC", "2026-12-21 03:01", []string{"2026-12-21 03:20 UTC", "2026-12-21 03:40 UTC", "2026-12-21 04:00 UTC"}},
		{"5,35-37,50-58/4 9-17/8 * * Mon-fri", "UTC", "2026-12-25 09:36", []string{
			"2026-12-25 09:37 UTC", "2026-12-25 09:50 UTC", "2026-12-25 09:54 UTC", "2026-12-25 09:58 UTC", "2026-12-25 17:05 UTC"}},
		{"0 0 * * 7", "UTC", "2026-12-21 00:00", []string{"2026-12-27 00:00 UTC"}},
		{"0 0 * * 5-7", "UTC", "2026-12-21 00:00", []string{"2026-12-25 00:00 UTC", "2026-12-26 00:00 UTC", "2026-12-27 00:00 UTC", "2027-01-01 00:00 UTC"}},
		{"0 0 13 * 5", "UTC", "2026-02-01 00:00", []string{"2026-02-06 00:00 UTC", "2026-02-13 00:00 UTC", "2026-02-20 00:00 UTC"}},    // either
		{"0 0 */2 * Mon", "UTC", "2027-01-01 00:00", []string{"2027-01-11 00:00 UTC", "2027-01-25 00:00 UTC", "2027-02-01 00:00 UTC"}}, // both
		{"0 0 29 FEB *", "UTC", "2096-03-01 00:00", []string{"2104-02-29 00:00 UTC"}},
		{"0 23 L * *", "Asia/Tokyo", "2027-12-30 23:00", []string{"2027-12-31 23:00 JST", "2028-01-31 23:00 JST", "2028-02-29 23:00 JST"}},
		{"0 0 15,l * *", "UTC", "2027-02-01 00:00", []string{"2027-02-15 00:00 UTC", "2027-02-28 00:00 UTC", "2027-03-15 00:00 UTC"}},
		{"0 0 L * mon", "UTC", "2027-04-25 00:00", []string{"2027-04-26 00:00 UTC", "2027-04-30 00:00 UTC", "2027-05-03 00:00 UTC"}}, // either
		{"0 0 0 L 2 ? 2099", "UTC", "2027-01-01 00:00", []string{"2099-02-28 00:00 UTC"}},
		{"30 2 L * *", "Europe/Berlin", "2030-03-01 00:00", []string{"2030-03-31 03:00 CEST", "2030-04-30 02:30 CEST"}}, // 2:30 is skipped
		{"@weekly", "UTC", "2026-12-21 00:00", []string{"2026-12-27 00:00 UTC"}},
		{"@hourly", "Asia/Kolkata", "2026-12-21 00:00", []string{"2026-12-21 01:00 IST"}},
		// The clocks skip from 2:00 to 3:00, and repeat the hour from 2:00 on.
		{"30 2 * * *", "Europe/Berlin", "2026-03-28 02:30", []string{"2026-03-29 03:00 CEST", "2026-03-30 02:30 CEST"}},
		{"30 2 * * *", "Europe/Berlin", "2026-10-24 02:30", []string{"2026-10-25 02:30 CEST", "2026-10-26 02:30 CET"}},
		{"30 * * * *", "Europe/Berlin", "2026-03-29 00:30", []string{"2026-03-29 01:30 CET", "2026-03-29 03:30 CEST"}},
		{"30 * * * *", "Europe/Berlin", "2026-10-25 01:30", []string{"2026-10-25 02:30 CEST", "2026-10-25 02:30 CET", "2026-10-25 03:30 CET"}},
		{"0 0 * * *", "Africa/Cairo", "2026-04-23 00:00", []string{"2026-04-24 01:00 EEST", "2026-04-25 00:00 EEST"}}, // skips midnight
		{"0 12 * * *", "Pacific/Apia", "2011-12-29 12:00", []string{"2011-12-31 00:00 +14", "2011-12-31 12:00 +14"}},  // skips a day
	} {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		s, err := parseCrontab(c.line, zone)
		if err != nil {
			t.Error(err)
			continue
		}
		at, err := time.ParseInLocation("2006-01-02 15:04", c.after, zone)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range c.next {
			if at = s.Next(at); at.In(zone).Format("2006-01-02 15:04 MST") != want {
				t.Errorf("%q in %s: %v, want %s", c.line, c.zone, at.In(zone), want)
				break
			}
		}
	}
}

// TestCrontabFollowsTheClocks compares Next with a cron that looks at the clocks once a minute, in the
// days in which they change. It runs what they have skipped, and waits while they repeat an hour.
func TestCrontabFollowsTheClocks(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"Europe/Berlin", "America/New_York", "Australia/Lord_Howe"} { // the last one by half an hour
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range []string{"*/7 * * * *", "30 2 * * *", "15,45 1-3 * * *", "* 2 * * 0", "0 * * * *"} {
			s, err := parseCrontab(line, zone)
			if err != nil {
				t.Fatal(err)
			}
			matches := func(reading time.Time) bool {
				return s.on(reading) && s.hours&(1<<reading.Hour()) != 0 && s.minutes&(1<<reading.Minute()) != 0
			}
			_, first := time.Date(2026, 1, 1, 0, 0, 0, 0, zone).ZoneBounds()
			_, second := first.ZoneBounds()
			for _, change := range []time.Time{first, second} {
				now := change.Add(-26 * time.Hour)
				next, latest := s.Next(now.Add(-time.Second)), now.Add(-time.Minute)
				latest = time.Date(latest.Year(), latest.Month(), latest.Day(), latest.Hour(), latest.Minute(), 0, 0, time.UTC)
				for ; now.Before(change.Add(26 * time.Hour)); now = now.Add(time.Minute) {
					reading := time.Date(now.Year(), now.Month(), now.Day(), now.Hour(), now.Minute(), 0, 0, time.UTC)
					runs := s.wildcard && matches(reading)
					for ; latest.Before(reading); latest = latest.Add(time.Minute) {
						runs = runs || !s.wildcard && matches(latest.Add(time.Minute))
					}
					if runs != now.Equal(next) {
						t.Fatalf("%q at %v: runs: %v, but the next time is %v", line, now, runs, next)
					}
					if runs {
						next = s.Next(now)
					}
				}
			}
		}
	}
}

func TestInvalidCrontabs(t *testing.T) {
	t.Parallel()
	for line, says := range map[string]string{
		" ":                         "empty schedule",
		"0":                         "in quotation marks",
		"@daily root":               "more than one word",
		"@nightly":                  `"@nightly" is not a known schedule: want @hourly`,
		"@every":                    "empty period",
		"@every 0s":                 "longer than 0s",
		"CRON_TZ=Europe/Berlin":     "empty schedule",
		"TZ=Mars/Olympus 0 3 * * *": `time zone "Mars/Olympus"`,
		"CRON_TZ= 0 3 * * *":        `time zone ""`,
		strings.Repeat("1,", 600):   "the limit is 1024",
		"0 3 * *":                   "has 4 fields",
		"0 3 * * * root":            "has 6 fields",
		"@reboot":                   `"@reboot" is not a time that all hosts share`,
		"60 3 * * *":                `minute "60": want a number from 0 to 59`,
		"0 24 * * *":                `hour "24"`,
		"0 0 0 * *":                 `day "0"`,
		"0 0 1 13 *":                `month "13"`,
		"0 0 1 jun-jan *":           `month "jun-jan": 6 comes after 1; write two ranges`,
		"0 0 * * 8":                 `weekday "8"`,
		"0 0 * * fri#2":             `weekday "fri#2"`,
		"0 0 L-3 * *":               `day "L-3": L (the last day of the month) must stand alone`,
		"0 0 LW * *":                `day "LW": L (the last day of the month) must stand alone`,
		"0 0 28-l * *":              `day "28-l": L (the last day of the month) must stand alone`,
		"0 0 L/2 * *":               `day "L/2": L (the last day of the month) must stand alone`,
		"0 0 * * 5L":                `weekday "5L": L is supported only in the day field`,
		"0 0 * * L":                 `weekday "L": L is supported only in the day field`,
		"0 L * * *":                 `hour "L": want a number`,
		"5/15 * * * *":              "write 5-59/15",
		"*/0 * * * *":               "the step must be at least 1",
		"*/-5 * * * *":              "the step must be at least 1",
		"1,,2 * * * *":              `minute ""`,
		"+5 * * * *":                `minute "+5"`,
		"1-2-3 * * * *":             `minute "1-2-3"`,
		"1/2/3 * * * *":             `minute "1/2/3"`,
		"*/5 * * * * *":             "has 6 fields",
		"60 * * * * * *":            `second "60"`,
		"0 0 1 1 * 2030-2100":       `year "2030-2100"`,
		"0 0 29 2 * 2031":           "names a day that does not exist",
		"0 0 31 2 *":                "names a day that does not exist",
	} {
		if _, err := Parse(line, time.UTC); !errors.Is(err, tenure.ErrInvalid) || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %v, want %q", line, err, says)
		}
	}
}

// FuzzCrontab checks that each schedule that is accepted has a next time, which matches its fields
// unless the clocks change.
func FuzzCrontab(f *testing.F) {
	for _, line := range []string{"0 3 * * *", "*/7 1-5/2 1,15 * mon-fri", "@monthly", "59 23 31 12 7", "0 0 29 2 *", "* * */31 * *", "0 0 1 1 0-7/7", "5/20 30 2 ? * sat-sun *", "0 0 29 2 * 2028-2099",
		"30 2 L * *", "0 0 15,l 2 fri", "0 0 L-3 * 5L"} {
		f.Add(line, int64(1798761600))
	}
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, line string, unix int64) {
		s, err := parseCrontab(line, berlin)
		if err != nil {
			return
		}
		after := time.Unix(unix%(1<<33), 0)
		next := s.Next(after)
		if s.years != nil && next.IsZero() {
			return
		}
		if !next.After(after) || s.years != nil && !slices.Contains(s.years, next.In(berlin).Year()) {
			t.Fatalf("%q after %v: %v", line, after, next)
		}
		if between := after.Add(next.Sub(after) / 2); !s.Next(between).Equal(next) {
			t.Errorf("%q: after %v comes %v, but after %v comes %v", line, after, next, between, s.Next(between))
		}
		local := next.In(berlin)
		if after.Year() > 1900 && !slices.Contains(s.seconds, local.Second()) { // earlier offsets have seconds
			t.Errorf("%q after %v: %v", line, after, local)
		}
		local = local.Add(-time.Duration(local.Second()) * time.Second)
		begin, _ := local.ZoneBounds()
		if !s.on(local) && !local.Equal(begin) || s.hours&(1<<local.Hour()) == 0 && !local.Equal(begin) || s.minutes&(1<<local.Minute()) == 0 && !local.Equal(begin) {
			t.Errorf("%q after %v: %v", line, after, local)
		}
	})
}

// Slim zone files, such as those of time/tzdata, have only a rule for 2028. All files have only a rule for 2072.
func TestSchedulesPassTheEndOfALeapYear(t *testing.T) {
	for _, name := range []string{"Europe/Berlin", "America/New_York", "Australia/Sydney"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		for text, period := range map[string]time.Duration{"0 3 * * *": 24 * time.Hour, "0 * * * *": time.Hour} {
			s := parsed(t, "CRON_TZ="+name+" "+text)
			for _, year := range []int{2028, 2072} {
				end := time.Date(year+1, time.January, 4, 0, 0, 0, 0, zone)
				for at := time.Date(year, time.December, 27, 3, 0, 0, 0, zone); at.Before(end); at = at.Add(period) {
					if got, want := s.Next(at), at.Add(period); !got.Equal(want) {
						t.Fatalf("%q in %s: after %v comes %v, want %v", text, name, at, got, want)
					}
				}
			}
		}
	}
}
