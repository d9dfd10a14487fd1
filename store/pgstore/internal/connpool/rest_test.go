package connpool

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAServerIsSparedLoginsOnlyWhileItRecoversFromAStall(t *testing.T) {
	const stall = 8 * time.Second
	for name, c := range map[string]struct {
		statement, login time.Duration
		quick            int           // answers after those
		later, silent    time.Duration // the time until the last answer, and since
		rests            bool
	}{
		"a stall":                          {statement: stall, login: stall, rests: true},
		"some quick reads":                 {statement: stall, login: stall, quick: 6, silent: 10 * time.Second, rests: true},
		"quick again":                      {statement: stall, login: stall, quick: 10},
		"silent since":                     {statement: stall, login: stall, silent: 20 * time.Second},
		"silent for longer than the stall": {statement: stall, login: stall, silent: 13 * time.Second},
		"a minute later":                   {statement: stall, login: stall, later: time.Minute},
		"a slow disk or a lock":            {statement: stall},
		"a slow link":                      {statement: time.Second, login: stall},
	} {
		synctest.Test(t, func(t *testing.T) {
			var r rest
			r.answered(c.statement, c.login)
			for range c.quick {
				r.answered(time.Millisecond, 0)
			}
			time.Sleep(c.later) // virtual time
			g := &generation{busy: 1, quiet: time.Now()}
			time.Sleep(c.silent) // virtual time
			if got := r.holds(g); got != c.rests {
				t.Errorf("%s: rests is %v", name, got)
			}
			if r.holds(&generation{quiet: time.Now()}) {
				t.Errorf("%s: a store rests although it has no connection", name)
			}
		})
	}
}
