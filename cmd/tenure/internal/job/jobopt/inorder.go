package jobopt

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/once"
)

// backlog is the value of --in-order: the limit on outstanding times, or 0 if the mode is off. Like a switch, it accepts true and false.
// It refuses 0, which a user could mean as "no limit".
type backlog int

func (b *backlog) String() string { return strconv.Itoa(int(*b)) }

// Type implements pflag.Value.
func (b *backlog) Type() string { return "int" }

// Set implements pflag.Value.
func (b *backlog) Set(text string) error {
	switch n, err := strconv.Atoi(text); {
	case text == "true":
		*b = once.DefaultBacklog
	case text == "false":
		*b = 0
	case err != nil || n < 1 || n > jobrecord.MaxBacklog:
		return fmt.Errorf("want a limit of 1 to %d outstanding times, or false to turn it off", jobrecord.MaxBacklog)
	default:
		*b = backlog(n)
	}
	return nil
}

// CheckSchedule rejects --in-order for a schedule whose time zone has no name, because other hosts could not list its outstanding times.
func (o *Options) CheckSchedule(s once.Schedule) error {
	if _, zone := once.Describe(s); o.InOrder > 0 && zone == unnamedZone {
		return errors.New("--in-order needs the name of the schedule's time zone, which this host does not know; add it, as in --time-zone Europe/Berlin")
	}
	return nil
}

// ReportsMissed reports whether a hook needs the job's once.Missed reports. Without --on-missed, --on-failure gets those about a block.
func (o *Options) ReportsMissed() bool { return o.OnMissed != "" || o.InOrder > 0 && o.OnFailure != "" }

// SkipThrough resolves the value of --skip to the last instant that it covers. A time without a UTC offset is in the given zone, and a date
// covers that whole day, up to now. A local time that occurs twice means its first occurrence, which skips less.
func SkipThrough(text string, zone *time.Location, now time.Time) (time.Time, error) {
	typed, err := parseTime("--skip", text)
	if err != nil || typed.hasOffset {
		return typed.value, err
	}
	at, _, _ := instants(typed.value, zone)
	if typed.hasClock || at.After(now) {
		return at, nil
	}
	if end, _, _ := instants(typed.value.AddDate(0, 0, 1), zone); !end.After(now) {
		return end.Add(-time.Nanosecond), nil
	}
	return now, nil
}
