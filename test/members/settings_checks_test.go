package members_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// This file has the checks and the callbacks of the probes.

func not(c check) check { return func(h *host) bool { return !c(h) } }

func (h *host) health(context.Context) error {
	time.Sleep(10 * time.Millisecond) // in virtual time: an election is quicker than a check
	if h.sick.Load() {
		return errors.New("the disk is full")
	}
	return nil
}

type healthPolicy struct{ *host }

func (p healthPolicy) ShouldCampaign(tenure.Identity) tenure.Verdict {
	if p.sick.Load() {
		return tenure.No
	}
	return tenure.Yes
}

func (healthPolicy) IsValidLeader(tenure.Identity) tenure.Verdict { return tenure.Yes }

func (healthPolicy) Changed() <-chan struct{} { return nil }

// hang makes the work ignore its context, until the end of the scene.
func (h *host) hang() {
	h.c.mishaps <- func() error {
		<-h.c.Context().Done()
		return nil
	}
}

func neverWorks(h *host) bool {
	h.c.pass(2 * ttl)
	return h.term.Load() == nil
}

func neverTakesOver(h *host) bool {
	h.rival().stop()
	return neverWorks(h)
}

func sickAtTheStart(except ...exception) scene {
	return scene{starts, func(h *host) bool {
		h.sick.Store(true)
		h.c.pass(ttl - time.Second) // the job is due within the grace
		h.start()
		return neverWorks(h)
	}, except}
}

func stopsWhenSick(h *host) bool {
	h.sick.Store(true)
	h.c.pass(2 * ttl)
	return !h.works()
}

func waitsWhileSick(h *host) bool {
	stays := stopsWhenSick(h) && neverTakesOver(h)
	h.sick.Store(false)
	return stays && h.mustWork()
}

// backsOff ends several terms through the health check.
func backsOff(h *host) bool {
	for range 7 {
		h.sick.Store(true)
		h.c.pass(4 * time.Second)
		h.sick.Store(false)
		if !h.worksWithin(ttl) {
			return h.mustWork()
		}
	}
	return false
}

func leaderIs(has func(tenure.Leader) bool) check {
	return func(h *host) bool {
		leader, _, err := tenure.NewView(h.st, election).Read(h.c.Context())
		h.c.check(err)
		return has(leader)
	}
}

// advertises looks for an address among the peers' records, from which members choose their deputies.
func advertises(address string) check {
	return func(h *host) bool {
		l, err := h.st.List(h.c.Context(), store.Prefix("peers/"))
		h.c.check(err)
		return slices.ContainsFunc(l.Entries, func(e store.Entry) bool { return strings.Contains(string(e.Value), address) })
	}
}

// trustsAtMost watches the deadline of the term for more than a heartbeat.
func trustsAtMost(limit time.Duration) check {
	return func(h *host) bool {
		for range 30 {
			h.c.pass(100 * time.Millisecond)
			if time.Until((*h.term.Load()).Until()) > limit {
				return false
			}
		}
		return h.works()
	}
}

func (h *host) outage(f faultstore.Fault, lasts time.Duration) {
	defer h.link.Inject(f)()
	h.c.pass(lasts)
}

func outlastsAnOutage(h *host) bool {
	h.outage(away, 2*ttl)
	return h.works()
}

func logsAnOutage(h *host) bool {
	h.outage(away, 3*ttl)
	return h.said("level=WARN") > 0
}

func givesUp(h *host) bool {
	h.outage(refusal, 4*ttl)
	_, err := h.result()
	return errors.Is(err, tenure.ErrRefused)
}

func renewsOften(h *host) bool {
	h.outage(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpRenew, Name: "renewals"}, ttl)
	return h.link.Hits("renewals") >= 19
}

// setBadTrace gives the host a trace that is slow, and that panics.
func setBadTrace(h *host) {
	var calls atomic.Int32
	h.member.Trace = &tenure.Trace{Trouble: func(_, request string, _ error) {
		if calls.Add(1) > 1 {
			h.report(errors.New("the calls of the trace overlap"))
		}
		defer calls.Add(-1)
		time.Sleep(100 * time.Millisecond) // in virtual time
		if request != "callback" {
			panic("in the trace")
		}
	}}
}

func keepsThePromisesOfATrace(h *host) bool {
	h.outage(away, 2*ttl)
	return h.said("a callback panicked") > 0 && h.said("overlap") == 0
}

func recordsItsTerm(h *host) bool {
	h.stop()
	h.c.pass(ttl)
	terms, err := tenure.NewView(h.st, election).History(h.c.Context())
	h.c.check(err)
	return slices.ContainsFunc(terms, func(t tenure.PastTerm) bool { return t.Token == (*h.term.Load()).Token() })
}

func signsTheLockFile(h *host) bool {
	h.c.needProofOfDeath()
	content, _ := os.ReadFile(h.c.file("lock")) // a missing file has no signature
	return len(content) > 0
}

// yieldsToPriority1 starts one more candidate.
func yieldsToPriority1(h *host) bool {
	h.c.pass(time.Second)
	h.rival().lead.Priority = 1
	h.rival().start()
	return h.rival().worksWithin(ttl)
}

func reportsAnOverrunSoon(h *host) bool {
	h.hang()
	h.stop()
	h.c.pass(ttl)
	return h.said("drain time") > 0
}

func leavesHangingWork(h *host) bool {
	h.hang()
	h.stop()
	h.c.pass(tenure.DefaultDrainTimeout + time.Second)
	return leaderIs(func(l tenure.Leader) bool { return l.Token == 0 })(h)
}

func worksAgainAfter(result error) check {
	return func(h *host) bool {
		h.c.mishaps <- func() error { return result }
		h.c.pass(ttl)
		return h.works()
	}
}

func setRelease(h *host) {
	h.lead.BeforeRelease = func(context.Context, tenure.Term) error {
		h.report(errors.New("cleaned up"))
		return nil
	}
}

func cleansUp(h *host) bool {
	h.stop()
	h.c.pass(ttl)
	return h.said("cleaned up") == 1
}
