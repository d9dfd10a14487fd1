package once

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/smallfile"
)

// Describe returns the text of a schedule of [Parse] or [Every], and the name of its time zone. For
// the zone of this host that is the real name, such as Europe/Berlin, or "unnamed" if the host does
// not tell it. Both are empty for any other schedule.
func Describe(s Schedule) (text, zone string) {
	switch s := s.(type) {
	case every:
		return s.String(), "UTC"
	case *crontab:
		return s.text, cmp.Or(s.zoneName, unnamed)
	}
	return "", ""
}

// storedSpec is a spec in the store. Earlier releases report a text of seven fields as damage, so it has a key that they
// ignore. They then list the job and its runs without a schedule.
type storedSpec struct {
	plainSpec
	SevenFields string `json:"schedule7,omitempty"`
}

// plainSpec is a spec without its methods.
type plainSpec spec

// MarshalJSON implements json.Marshaler.
func (p spec) MarshalJSON() ([]byte, error) {
	s := storedSpec{plainSpec: plainSpec(p)}
	if len(strings.Fields(p.Text)) == 7 {
		s.Text, s.SevenFields = "", p.Text
	}
	return json.Marshal(s)
}

// UnmarshalJSON implements json.Unmarshaler.
func (p *spec) UnmarshalJSON(value []byte) error {
	var s storedSpec
	err := json.Unmarshal(value, &s)
	s.Text = cmp.Or(s.Text, s.SevenFields)
	*p = spec(s.plainSpec)
	return err
}

// unnamed stands for the name of a zone that other hosts cannot load.
const unnamed = "unnamed"

// String returns the schedule as Parse reads it.
func (e every) String() string {
	const day = 24 * time.Hour
	p := time.Duration(e)
	switch {
	case p > 0 && p%(7*day) == 0:
		return fmt.Sprintf("@every %dw", p/(7*day))
	case p > 0 && p%day == 0:
		return fmt.Sprintf("@every %dd", p/day)
	}
	return "@every " + strings.Replace(strings.Replace(p.String(), "m0s", "m", 1), "h0m", "h", 1)
}

// loadZone loads a zone by a name that means the same on every host.
func loadZone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	ambiguous := name == "" || name == "Local" || name == "localtime"
	if err != nil || ambiguous {
		return nil, fmt.Errorf("unknown time zone %q: want a name such as Europe/Berlin that this host knows", name)
	}
	return zone, nil
}

// nameOf returns a name by which other hosts can load the zone, or "".
func nameOf(zone *time.Location) string {
	names := []string{zone.String()}
	if zone == time.Local {
		link, _ := os.Readlink("/etc/localtime") // each name is checked below
		file, _ := smallfile.Read("/etc/timezone")
		names = append(names, link, strings.TrimSpace(string(file)))
	}
	for _, name := range append(names, "UTC") {
		if _, below, ok := strings.Cut(name, "zoneinfo/"); ok {
			name = below
		}
		if loaded, err := loadZone(name); err == nil && sameZone(loaded, zone, time.Now()) {
			return name
		}
	}
	return ""
}

// sameZone reports whether the clocks of two zones agree for more than a year from now on.
func sameZone(a, b *time.Location, now time.Time) bool {
	for t, end := now, now.AddDate(1, 1, 0); t.Before(end); {
		_, offsetA := t.In(a).Zone()
		_, offsetB := t.In(b).Zone()
		if offsetA != offsetB {
			return false
		}
		next := end
		for _, zone := range []*time.Location{a, b} {
			if _, change := t.In(zone).ZoneBounds(); change.After(t) && change.Before(next) {
				next = change
			}
		}
		t = next
	}
	return true
}

// sameTimes reports whether two schedules have the same times, however they are spelled. Of a schedule
// from outside this package it compares the next few times.
func sameTimes(a, b Schedule, now time.Time) bool {
	x, y := asCrontab(a), asCrontab(b)
	if x != nil && y != nil {
		_, change := now.In(x.zone).ZoneBounds()
		sameTimesOfDay := x.hours == y.hours && x.minutes == y.minutes && slices.Equal(x.seconds, y.seconds)
		sameDays := x.months == y.months && x.dates() == y.dates() && slices.Equal(x.years, y.years)
		if !sameTimesOfDay || !sameDays {
			return false
		}
		sameWhenClocksChange := x.wildcard == y.wildcard || change.IsZero()
		return sameWhenClocksChange && sameZone(x.zone, y.zone, now)
	}
	textA, _ := Describe(a)
	textB, _ := Describe(b)
	if textA != "" && textB != "" {
		return textA == textB
	}
	for range 3 {
		next := a.Next(now)
		if !next.Equal(b.Next(now)) {
			return false
		}
		now = next.In(now.Location())
	}
	return true
}

// asCrontab returns a schedule in the form of a crontab, or nil if it has no such form.
func asCrontab(s Schedule) *crontab {
	c, _ := s.(*crontab)
	e, _ := s.(every)
	switch p := time.Duration(e); {
	case p <= 0:
	case p < time.Minute && p%time.Second == 0 && time.Minute%p == 0:
		c, _ = parseCrontab(fmt.Sprintf("*/%d * * * * * *", p/time.Second), time.UTC) // valid, like the others
	case p%time.Minute == 0 && time.Hour%p == 0:
		c, _ = parseCrontab(fmt.Sprintf("*/%d * * * *", p/time.Minute), time.UTC)
	case p%time.Hour == 0 && 24*time.Hour%p == 0:
		c, _ = parseCrontab(fmt.Sprintf("0 */%d * * *", p/time.Hour), time.UTC)
	case p == 7*24*time.Hour:
		c, _ = parseCrontab("0 0 * * mon", time.UTC)
	}
	return c
}

// dates returns, for each weekday, the days of a month on which the job runs.
func (c *crontab) dates() (days [7]uint64) {
	const all = 1<<32 - 2
	for weekday := range days {
		switch named := c.weekdays&(1<<weekday) != 0; {
		case named && !c.both:
			days[weekday] = all
		case named || !c.both:
			days[weekday] = c.days
		}
	}
	return days
}
