package schedule

import (
	"errors"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
)

func parsed(t *testing.T, text string) Schedule {
	t.Helper()
	s, err := Parse(text, time.UTC)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestParsePeriod(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{
		"90s": 90 * time.Second, "1d": day, " 1w\r": 7 * day, "1d12h": 36 * time.Hour, "1.5d": 36 * time.Hour, "2w1d": 15 * day, "1h0m10ms": time.Hour + 10*time.Millisecond,
		"": 0, "0": 0, "0s": 0, "5": 0, "d": 0, "-1d": 0, "1y": 0, "1 d": 0, "1day": 0, "1..5h": 0, "16000w": 0, "15000w15000w": 0,
	} {
		if got, err := ParsePeriod(text); got != want || errors.Is(err, tenure.ErrInvalid) != (want == 0) {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestDescribe(t *testing.T) {
	t.Parallel()
	for given, want := range map[string][2]string{
		" 0  3\t* * *\r":                {"0 3 * * *", "UTC"},
		"CRON_TZ=Asia/Tokyo @daily":     {"@daily", "Asia/Tokyo"},
		`TZ="Europe/Berlin" 0 3 * * *`:  {"0 3 * * *", "Europe/Berlin"},
		"CRON_TZ=Asia/Tokyo @every 24h": {"@every 1d", "UTC"},
		"@every 600m":                   {"@every 10h", "UTC"},
		"0 0 15,l * *":                  {"0 0 15,L * *", "UTC"},
		"@every 10m":                    {"@every 10m", "UTC"},
	} {
		if text, zone := Describe(parsed(t, given)); [2]string{text, zone} != want {
			t.Errorf("%q: %q in %q, want %q", given, text, zone, want)
		}
	}
	for _, zone := range []*time.Location{nil, time.FixedZone("Europe/Berlin", 17)} {
		s, err := Parse("@daily", zone)
		if err != nil {
			t.Fatal(err)
		}
		if _, name := Describe(s); name == "Local" || zone != nil && name != UnnamedZone {
			t.Errorf("the zone %v has the name %q, which means another zone on other hosts", zone, name)
		}
	}
}

func TestSpellingsOfTheSameTimesAreEqual(t *testing.T) {
	t.Parallel()
	groups := [][]string{
		{"@daily", "0 0 * * *", "TZ=Etc/UTC @midnight", "0 0 1-31 jan-dec 0-7", "0 0 5 * 0-6", "0 0 1-30,L * *", "0 0 L * 0-6", "@every 1d"},
		{"TZ=Europe/London @daily"}, // as UTC in winter
		{"TZ=Europe/Berlin @daily", "TZ=Europe/Paris 0 0 * * *"},
		{"@weekly", "0 0 * * 7", "0 0 * * sun"},
		{"@every 1w", "0 0 * * 1"},
		{"*/20 * * * *", "0,20,40 0-23 * * *", "@every 20m"},
		{"*/7 * * * *"}, {"@every 7m", "@every 420s"}, {"@every 90s"},
		{"*/10 * * * * * *", "@every 10s"}, {"5 * * * * * *"}, {"0 0 * * * 2030"},
		{"0 0 13 * 5"}, {"0 0 13 * *"},
		{"0 0 L * *", "0 0 l * ?", "0 0 31,L * *"}, {"0 0 31 * *"}, {"0 0 30,L * *"}, {"0 0 28-31 * *", "0 0 28-30,L * *"},
	}
	for i, one := range groups {
		for k, other := range groups {
			for _, a := range one {
				for _, b := range other {
					if got := SameTimes(parsed(t, a), parsed(t, b), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)); got != (i == k) {
						t.Errorf("%q and %q are the same: %v", a, b, got)
					}
					if got := Fingerprint(parsed(t, a)) == Fingerprint(parsed(t, b)); got != (i == k) {
						t.Errorf("%q and %q have the same fingerprint: %v", a, b, got)
					}
				}
			}
		}
	}
}
