package members_test

import (
	"context"
	"log/slog"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
)

const loopback = "127.0.0.1"

func setID(h *host)           { h.member.ID = "chosen" }
func setPeers(h *host)        { h.member.PeerListen = loopback }
func setHealth(h *host)       { h.member.Health = h.health }
func setLockFile(h *host)     { h.member.LockFile = h.c.file("lock") }
func setPreemptAfter(h *host) { h.lead.PreemptAfter = time.Second }

var (
	noFirstCheck   = exception{"Lead Campaign Callbacks", "no", "does not wait for a first successful health check"}
	healthyAtFirst = exception{"service shard", "no", "counts as healthy until"}

	noDeputy = exception{"once.Do", "warns", "PeerListen causes a warning"}
	oneTerm  = exception{"TryLead", "refused", "[ErrInvalid], which includes setting LeadOptions.Requeue or Retry"}
	requeues = exception{"Callbacks", "always", "It always sets opts.Requeue and opts.Retry."}
)

var probes = []probe{
	{
		field: "Options.ID", set: setID,
		scenes: []scene{{phase: waits, run: restartsAtOnce}, working(leaderIs(func(l tenure.Leader) bool { return l.Member == "chosen" }))},
	},
	{
		field: "Options.Endpoint", set: func(h *host) { h.member.Endpoint = "a:80" },
		scenes: inEachTerm(leaderIs(func(l tenure.Leader) bool { return l.Endpoint == "a:80" })),
	},
	{field: "Options.TTL", set: func(h *host) { h.member.TTL = period }, scenes: inEachTerm(outlastsAnOutage)},
	{field: "Options.Heartbeat", set: func(h *host) { h.member.Heartbeat = ttl / 20 }, scenes: inEachTerm(renewsOften)},
	{
		field: "Options.PeerListen", set: setPeers, warning: "is no deputy",
		scenes: []scene{waiting(advertises(loopback), noDeputy), working(advertises(loopback))},
	},
	{
		field: "Options.PeerAdvertise", base: setPeers, set: func(h *host) { h.member.PeerAdvertise = "127.0.0.9" }, warning: "is no deputy",
		scenes: []scene{waiting(advertises("127.0.0.9"), noDeputy), working(advertises("127.0.0.9"))},
	},
	{
		field: "Options.PeerTimeout", base: setPeers, set: func(h *host) { h.member.PeerTimeout = 2 * time.Second },
		scenes: inEachTerm(trustsAtMost(2 * time.Second)),
	},
	{field: "Options.Drift", set: func(h *host) { h.member.Drift = 0.1 }, scenes: inEachTerm(trustsAtMost(8500 * time.Millisecond))},
	{field: "Options.Margin", set: func(h *host) { h.member.Margin = 2 * time.Second }, scenes: inEachTerm(trustsAtMost(8 * time.Second))},
	{
		field: "Options.NeverExit", base: func(h *host) { h.st = remote{h.st} }, set: func(h *host) { h.member.NeverExit = true },
		scenes: inEachTerm(not(exitsInTime), exception{"Campaign TryCampaign", "always", "the process exits for late work only with CampaignOptions.ExitIfLate"}),
	},
	{
		field: "Options.Logger", base: func(h *host) { h.member.Logger = slog.New(slog.DiscardHandler) }, set: func(h *host) { h.member.Logger = h.logger() },
		scenes: bothPhases(logsAnOutage),
	},
	{field: "Options.Trace", set: setBadTrace, scenes: bothPhases(keepsThePromisesOfATrace)},
	{field: "Options.Health", set: setHealth, scenes: []scene{
		sickAtTheStart(noFirstCheck, healthyAtFirst), waiting(waitsWhileSick), working(stopsWhenSick),
	}},
	{field: "Options.HealthGrace", base: setHealth, set: func(h *host) { h.member.HealthGrace = period }, scenes: inEachTerm(not(stopsWhenSick))},
	{
		field: "Options.FlapLimit", base: func(h *host) { h.member.Health, h.member.HealthGrace, h.member.FlapLimit = h.health, 1, -1 },
		set:    func(h *host) { h.member.FlapLimit = 1 },
		scenes: inEachTerm(backsOff, exception{"TryLead TryCampaign", "no", "It does not back off after lost terms (Options.FlapLimit)"}),
	},
	{
		field: "Options.History", set: func(h *host) { h.member.History = true },
		scenes: inEachTerm(recordsItsTerm,
			exception{"service", "always", "History is always on."},
			exception{"shard", "no", "History records no terms of shards"},
		),
	},
	{
		field: "Options.OutlivesProcess", base: func(h *host) { setID(h); setLockFile(h) }, set: func(h *host) { h.member.OutlivesProcess = true },
		scenes: []scene{{phase: waits, run: not(restartsAtOnce)}, working(not(signsTheLockFile))},
	},
	{field: "Options.LockFile", set: setLockFile, scenes: []scene{{phase: waits, run: restartsAtOnce}, working(signsTheLockFile)}},
	{field: "Options.RefusalLimit", set: func(h *host) { h.member.RefusalLimit = 3 * ttl }, scenes: bothPhases(givesUp)},

	{
		field: "Lead.Priority", base: func(h *host) { setPreemptAfter(h); setPreemptAfter(h.rival()) }, set: func(h *host) { h.lead.Priority = 2 },
		scenes: []scene{
			waiting((*host).works, exception{"TryLead TryCampaign", "no", "never preempts a leader, whatever its Priority"}), working(not(yieldsToPriority1)),
		},
	},
	{field: "Lead.PreemptAfter", set: setPreemptAfter, scenes: inEachTerm(yieldsToPriority1)},
	{
		field: "Lead.Policy", set: func(h *host) { h.lead.Policy = healthPolicy{h} },
		scenes: []scene{sickAtTheStart(), waiting(waitsWhileSick), working(stopsWhenSick)},
	},
	{field: "Lead.Health", set: func(h *host) { h.lead.Health = h.health }, scenes: []scene{
		sickAtTheStart(
			noFirstCheck, healthyAtFirst,
			exception{"cluster", "no", "A new node counts as healthy until Campaign.Health has failed for a TTL."},
		),
		waiting(waitsWhileSick), working(stopsWhenSick),
	}},
	{
		field: "Lead.If", set: func(h *host) { h.lead.If = []store.Cond{store.Exists("ready")} },
		scenes: []scene{starting(neverWorks), waiting(neverTakesOver)},
	},
	{
		field: "Lead.Confirm", set: func(h *host) { h.lead.Confirm = func(context.Context, *tenure.Leadership) error { return errWork } },
		scenes: []scene{starting(neverWorks), waiting(neverTakesOver)},
	},
	{field: "Lead.DrainTimeout", set: func(h *host) { h.lead.DrainTimeout = 2 * time.Second }, scenes: inEachTerm(reportsAnOverrunSoon)},
	{field: "Lead.ExitIfLate", set: func(h *host) { h.lead.ExitIfLate = true }, scenes: inEachTerm(exitsInTime)},
	{field: "Lead.ReleaseOverrun", set: func(h *host) { h.lead.ReleaseOverrun = true }, scenes: inEachTerm(leavesHangingWork)},
	{field: "Lead.Requeue", set: func(h *host) { h.lead.Requeue = true }, scenes: inEachTerm(worksAgainAfter(errAllDone), oneTerm, requeues)},
	{field: "Lead.Retry", set: func(h *host) { h.lead.Retry = true }, scenes: inEachTerm(worksAgainAfter(errWork), oneTerm, requeues)},
	{
		field: "Lead.BeforeRelease", set: setRelease, warning: "BeforeRelease has no effect",
		scenes: inEachTerm(cleansUp, exception{"Callbacks", "warns", "It ignores opts.BeforeRelease with a warning"}),
	},
}
