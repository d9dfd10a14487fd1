package members_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// inAWait runs a test while its election waits after a failover.
func inAWait(t *testing.T, test func(*cell, *host)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := newCell(t, kind{hasJob: true})
		c.useTTL(election, longWait)
		failOver(c)
		test(c, c.hosts[0])
	})
}

func TestTryLeadNamesTheWait(t *testing.T) {
	t.Parallel()
	inAWait(t, func(c *cell, h *host) {
		err := withMember(c.Context(), h, func(m *tenure.Member) error {
			return m.TryLead(c.Context(), election, h.workOn, tenure.LeadOptions{})
		})
		if !errors.Is(err, store.ErrUnavailable) || failover.DelayOf(err) == nil {
			c.Errorf("got %v", err)
		}
	})
}

func TestAMissedTimeNamesTheWait(t *testing.T) {
	t.Parallel()
	inAWait(t, func(c *cell, h *host) {
		_, err := once.Do(c.Context(), h.st, election, once.Every(time.Hour), h.job, once.Options{WaitTimeout: ttl, Member: h.options("")})
		if h.report(err); !errors.Is(err, once.ErrMissed) || h.said("runs wait until about 00:02:50 UTC") != 1 {
			c.Errorf("got %v", err)
		}
	})
}

func TestAScheduleIsRecordedAfterTheWait(t *testing.T) {
	t.Parallel()
	hourly := once.Every(time.Hour)
	for name, run := range map[string]func(context.Context, *host) error{
		"Do": func(ctx context.Context, h *host) error {
			_, err := once.Do(ctx, h.st, election, hourly, h.job, once.Options{Member: h.options(""), Retries: 1}) // the time is in doubt
			return err
		},
		"scheduler": func(ctx context.Context, h *host) error {
			s, err := once.NewScheduler(h.st, once.SchedulerOptions{Member: h.options("")})
			h.c.check(err)
			return errors.Join(s.Set([]once.Task{{Name: election, Schedule: hourly, Work: h.job}}), s.Run(ctx))
		},
	} {
		inAWait(t, func(c *cell, h *host) {
			ctx, cancel := context.WithTimeout(c.Context(), 2*longWait)
			defer cancel()
			c.check(run(ctx, h))
			if j, _ := c.job(); j.Schedule == "" || h.said("not recorded") > 0 {
				c.Errorf("%s has left %+v", name, j)
			}
		})
	}
}

type withFailovers struct {
	store.Store
	wait bool
}

func (s withFailovers) Capabilities() store.Capabilities {
	c := s.Store.Capabilities()
	c.FailoverWait = s.wait
	return c
}

func TestASchedulerWarnsOnlyOfACostlyFailover(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		ttl      time.Duration
		wait     bool
		warnings int
	}{{longWait, true, 1}, {longWait, false, 0}, {ttl, true, 0}} {
		synctest.Test(t, func(t *testing.T) {
			c := newCell(t, kind{run: runScheduler})
			h := c.hosts[0]
			c.memberTTL, h.st = tc.ttl, withFailovers{h.st, tc.wait}
			if c.start(); h.said("after a failover") != tc.warnings {
				t.Errorf("%+v: %d warnings", tc, h.said("after a failover"))
			}
		})
	}
}
