package schedule

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestSecondsAndYears(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"*/25 * * * * * *":                    "2026-03-28 23:59:50,2026-03-29 00:00:00,2026-03-29 00:00:25",
		"15 0 3 1 jan ? 2060,2090":            "2060-01-01 03:00:15,2090-01-01 03:00:15,0001-01-01 00:00:00",
		"0 3 29 2 * 2027-2099":                "2028-02-29 03:00:00,2032-02-29 03:00:00",
		"0 3 * * * 1999":                      "0001-01-01 00:00:00",
		"0 0 0 */10 * mon *":                  "2026-03-30 00:00:00,2026-03-31 00:00:00,2026-04-01 00:00:00", // either one
		"0 0 * * sat-sun":                     "2026-03-29 00:00:00,2026-04-04 00:00:00",
		"TZ=Europe/Berlin 10,20 30 2 * * * *": "2026-03-29 01:00:10,2026-03-29 01:00:20,2026-03-30 00:30:10", // the clocks skip it
	} {
		s, at := parsed(t, text), time.Date(2026, 3, 28, 23, 59, 30, 0, time.UTC)
		for next := range strings.SplitSeq(want, ",") {
			if at = s.Next(at); at.UTC().Format(time.DateTime) != next {
				t.Errorf("%q: got %v, want %s", text, at.UTC(), next)
			}
		}
	}
}

func TestAScheduleOfLaterYearsHasOnlyANextTime(t *testing.T) {
	t.Parallel()
	_, next, err := TimeOfStart(parsed(t, "0 0 1 1 * 2090"), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	if !errors.Is(err, errNoTimeYet) || next.Year() != 2090 {
		t.Errorf("got %v, %v", next, err)
	}
}
