package members_test

import (
	"context"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/unstopped"
)

var stuckShard = exception{"shard", "no report", "A stuck shard has a state and an alert of its own."}

// These functions end the term of a host.

func stopHost(h *host)   { h.stop() }
func sickenHost(h *host) { h.sick.Store(true) }

func deposeHost(h *host) {
	st := h.c.server.open()
	defer st.Close()
	h.c.check(tenure.NewView(st, election).Depose(h.c.Context(), 0, tenure.Reason{}))
}

// hangsAfter ends the term of a lone host whose work ignores its context for the duration d. The result says whether readers of the store
// then see work that has not stopped. The report must count from the end of the term, and must end with the work.
func hangsAfter(end func(*host), d time.Duration) func(*cell) string {
	return func(c *cell) string {
		c.hosts = c.hosts[:1:2]
		defer func() { c.hosts = c.hosts[:2] }()
		h := c.hosts[0]
		opts := h.options("")
		opts.Health, h.lead.Health = h.health, h.health // a cluster has only the second
		h.member = &opts
		c.startWork()
		hanging, release := context.WithCancel(c.Context())
		defer release()
		c.mishaps <- func() error {
			<-hanging.Done()
			return nil
		}
		struck := time.Now()
		end(h)
		c.pass(d)
		reports := c.unstopped()
		release()
		c.pass(ttl)
		switch after := c.unstopped(); {
		case len(reports) == 0:
			return "no report"
		case len(reports) > 1 || reports[0].Election != election || reports[0].Since.Sub(struck).Abs() > 2*ttl:
			return fmt.Sprint("wrong report: ", reports)
		case len(after) > 0:
			return "report remains"
		}
		return "reported"
	}
}

func (c *cell) unstopped() []unstopped.Work {
	st := c.server.open()
	defer st.Close()
	all, err := unstopped.Read(c.Context(), st)
	c.check(err)
	return all
}
