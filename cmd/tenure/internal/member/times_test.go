package member

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/stopcmd"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
)

// watchdogSec is the key of WatchdogSec= among the times. The other keys are flags.
const watchdogSec = "WatchdogSec"

// settings are the command line of a member, and its unit.
type settings struct {
	set          FlagSet
	stops, peers bool
	setsWatchdog bool
	times        map[string]time.Duration
}

func randomSettings(r *rand.Rand) settings {
	s := settings{
		set:   FlagSet{Jobs: r.IntN(2) == 0, Peers: true, Unwatched: r.IntN(8) == 0},
		stops: r.IntN(4) != 0, peers: r.IntN(2) == 0, setsWatchdog: r.IntN(8) == 0, times: map[string]time.Duration{},
	}
	maybe := func(name string, possible bool, least, most time.Duration) {
		d := time.Duration(r.Int64N(int64(most)) >> r.IntN(12))
		if d = max(d.Truncate([]time.Duration{time.Millisecond, time.Second}[r.IntN(2)]), least); possible && r.IntN(3) != 0 {
			s.times[name] = d
		}
	}
	maybe("--ttl", true, 100*time.Millisecond, time.Hour)
	maybe("--heartbeat", true, MinHeartbeat, time.Hour)
	maybe("--peer-timeout", s.peers, 100*time.Millisecond, time.Hour)
	maybe("--stop-timeout", s.stops, 100*time.Millisecond, 10*time.Minute)
	maybe(watchdogSec, true, time.Second, 3*time.Hour)
	return s
}

// check applies the checks in the order of the commands, and returns the TTL that the member would have.
func (s settings) check(t *testing.T) (time.Duration, error) {
	t.Helper()
	f, cmd := Flags{SetsWatchdog: s.setsWatchdog}, &cobra.Command{}
	var stop stopcmd.Options
	var args []string
	if f.Add(cmd, s.set); s.stops {
		stop.Add(cmd.Flags())
		args = append(args, "--stop-cmd=true")
	}
	if s.peers {
		args = append(args, "--peer-listen=127.0.0.1")
	}
	t.Setenv("WATCHDOG_PID", "")
	t.Setenv("WATCHDOG_USEC", "")
	for name, d := range s.times {
		if name == watchdogSec {
			t.Setenv("WATCHDOG_USEC", fmt.Sprint(d.Microseconds()))
		} else {
			args = append(args, name, d.String())
		}
	}
	testenv.Check(t, cmd.ParseFlags(args))
	err := f.Check(cmd)
	if s.stops {
		err = cmp.Or(err, stop.CheckAlone(cmd.Flags(), f.Lease()))
	}
	_, library := f.Options("any").Bounds()
	return f.TTL, cmp.Or(err, f.checkWatchdog(), library)
}

func (s settings) with(name string, d time.Duration) settings {
	s.times = maps.Clone(s.times)
	s.times[name] = d
	return s
}

var advised = regexp.MustCompile(`(--[a-z-]+|WatchdogSec)[ =]([0-9][0-9.hms]*)`)

func TestAdvisedTimesAreAcceptedAndAreTheShortest(t *testing.T) {
	round.Also(t, "simulations")
	seeds.Each(t, seeds.Count(round.Size(300, 3000)), func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 0))
		var given settings
		var ttl time.Duration
		var refusal error
		for range 1000 {
			given = randomSettings(r)
			if ttl, refusal = given.check(t); refusal != nil {
				break
			}
		}
		_, advice, ok := strings.Cut(fmt.Sprint(refusal), "; start tenure with ")
		if !ok {
			t.Fatalf("%+v: no advice in %v", given, refusal)
		}
		fit := given
		for _, m := range advised.FindAllStringSubmatch(advice, -1) {
			d, err := time.ParseDuration(m[2])
			testenv.Check(t, err)
			fit = fit.with(m[1], d)
		}
		if _, err := fit.check(t); err != nil {
			t.Fatalf("%+v: %v\nthen: %v", given, refusal, err)
		}
		if fit.times["--ttl"] < ttl || (given.setsWatchdog || given.set.Unwatched) && strings.Contains(refusal.Error(), watchdogSec) {
			t.Errorf("%+v: %v", given, refusal)
		}
		for name, before := range map[string]time.Duration{"--ttl": ttl, watchdogSec: given.times[watchdogSec]} {
			if raised := fit.times[name]; raised > before {
				if _, err := fit.with(name, raised-time.Second).check(t); err == nil {
					t.Errorf("%+v: %v\nbut a second less of %s fits too", given, refusal, name)
				}
			}
		}
	})
}
