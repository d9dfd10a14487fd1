package failoversim

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/latewrites"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// kinds has the kinds of schedules. The ledger checks overlap and tokens in all of them. Even seeds have VisibleEarly.
var kinds = map[string]func(*world){
	"chaos": chaos, "lossless": lossless, "hidden": hiddenHolder, "reply": lostReply, "renewals": lostRenewals,
	"write": lostWrite, "restore": restored, "offer": outlivedOffer, "successor": absentSuccessor,
	"newcomer": newElection, "late": lateWitness, "crashes": unnoticedCrashes, "orders": lostOrders,
}

// TestSchedules runs members through random failovers and losses of their store.
func TestSchedules(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			seeds.Each(t, seeds.Count(round.Size(1, 20)), func(t *testing.T, seed uint64) {
				synctest.Test(t, func(t *testing.T) { kinds[kind](newWorld(t, seed)) })
			})
		})
	}
}

// waitOf returns the time within which a seat without a witness must have a holder again.
func waitOf(ttl time.Duration) time.Duration { return ttl*11/10 + 3*heartbeat }

// populateAny starts an election or a group with both TTLs, and returns its name.
func (w *world) populateAny() string {
	name := pick(w, mixed, group)
	w.populate(name, pick(w, shortTTL, longTTL), longTTL, pick(w, shortTTL, longTTL))
	w.needHolders(shortTTL)
	w.pass(heartbeat)
	return name
}

// chaos mixes all faults and steps. Most failovers fall into the wait of an earlier one.
func chaos(w *world) {
	w.populate(short, shortTTL, shortTTL)
	w.populateAny()
	backups, r := []*server{{registers: map[string]register{}}, w.net.snapshot()}, w.lag()
	for range 4 {
		switch w.rand.IntN(8) {
		case 0:
			w.cut(pick(w, w.live()...), w.upTo(2*longTTL))
		case 1:
			w.restore(pick(w, backups...))
			r = w.lag()
		case 2:
			w.say("the next replica has missed the last failover")
			w.promote(r, 0, w.some(0.5)...)
		case 3:
			r = w.lag()
			w.promote(r, 0)
		default:
			r = w.failOverApart()
		}
		w.actFor(w.upTo(pick(w, heartbeat, shortTTL, 2*longTTL)))
	}
	w.pass(longTTL)
	w.needHolders(3 * pastTTL)
}

// some returns a random share of the processes.
func (w *world) some(share float64) []*process {
	return slices.DeleteFunc(slices.Clone(w.processes), func(*process) bool { return !w.chance(share) })
}

func (w *world) except(these ...*process) []*process {
	return slices.DeleteFunc(slices.Clone(w.processes), func(p *process) bool { return slices.Contains(these, p) })
}

// failOverApart loses commits that only some processes have seen. Mostly none of those reaches the new primary, which is the worst case.
func (w *world) failOverApart() replica {
	unaware, lag := w.some(0.4), w.upTo(pick(w, heartbeat, longTTL))
	for _, p := range unaware {
		w.cut(p, lag+latency)
	}
	r := w.lag()
	w.actFor(lag)
	hidden := w.except(unaware...)
	if w.chance(0.2) {
		hidden = w.some(0.5)
	}
	w.promote(r, w.upTo(pick(w, time.Second, shortTTL)), hidden...)
	return r
}

// lossless promotes replicas that have all commits. Terms go on, and their elections do so within two heartbeats. A free seat waits
// for its own TTL alone.
func lossless(w *world) {
	w.populate(short, shortTTL, shortTTL)
	w.populateAny()
	w.pass(shortTTL) // the shards come to rest
	for range 1 + w.rand.IntN(2) {
		terms := w.held()
		w.promote(w.lag(), 0)
		if w.chance(0.3) {
			w.pass(w.upTo(heartbeat))
			w.promote(w.lag(), 0)
		}
		w.pass(2 * heartbeat)
		for _, t := range terms {
			write := func(ctx context.Context) error { return commitThrough(ctx, t) }
			if !t.Held() {
				w.fail(ruleEnded, "%v has ended: %v", t, t.Cause())
			} else if err := write(w.ctx); err != nil {
				w.fail(ruleSlow, "%v cannot commit: %v", t, err)
			} else if err := latewrites.Overtake(w.ctx, write, write); err != nil {
				w.fail(ruleOrder, "%v: %v", t, err)
			}
			if p := t.holder; p.election != group {
				w.end(p)
				w.start(p.election, p.ttl)
			}
		}
		w.pass(time.Second)
		w.needHolders(0)
	}
	w.start("free", shortTTL)
	w.needHolders(waitOf(shortTTL) - 2*heartbeat)
}

// hiddenHolder loses a hand-over, in half of the schedules during the wait of an earlier failover. Only new processes reach the new primary.
func hiddenHolder(w *world) {
	name := w.populateAny()
	if w.chance(0.5) {
		w.promote(w.lag(), 0)
		w.pass(2*heartbeat + w.upTo(longTTL))
	}
	r := w.lag()
	w.end(pick(w, w.held()...).holder)
	w.pass(w.upTo(heartbeat))
	w.promote(r, w.upTo(shortTTL), w.processes...)
	w.start(name, shortTTL)
	for range 3 {
		w.pass(w.upTo(shortTTL))
		w.operate("commit for replaced terms", w.commitLate)
	}
	w.pass(shortTTL)
}

// lostReply loses a commit, its reply, and the renewals after it. Only its sender reaches the new primary.
func lostReply(w *world) {
	w.populateAny()
	r, sender := w.lag(), w.live()[0] // the leader or the planner
	w.resign(pick(w, w.held()...))
	skip := pick(w, 0, 0, 1)
	w.trap(heartbeat, func(l *link, name string) bool {
		if l != sender.link || name != regstore.Book {
			return false
		}
		if skip--; skip >= 0 {
			return false
		}
		r.state, l.loseReply, l.cutUntil = l.server.clone(), true, time.Now().Add(forever)
		return true
	})
	w.pass(w.upTo(sender.ttl - heartbeat))
	w.promote(r, 0, w.except(sender)...)
	w.cut(sender, 0)
	w.actFor(longTTL)
}

// lostRenewals loses only renewals, while an observer is cut off and still counts from an old pulse. The store fails over in the
// middle of a heartbeat of the leader or its successor, which is cut off before the next one.
func lostRenewals(w *world) {
	w.populate(mixed, shortTTL, shortTTL, longTTL)
	w.pass(shortTTL)
	leader, victim, observer := w.needHolder(mixed, 0), w.live()[pick(w, 0, 0, 1)], w.live()[2]
	r := w.lagUnseen(victim, observer)
	w.pass(heartbeat + w.upTo(shortTTL+heartbeat))
	pulse := w.awaitHeartbeat(victim)
	w.cut(victim, time.Second/2)
	w.promote(r, 0)
	w.operate("write", func(ctx context.Context, st store.Store) error {
		_, err := st.Commit(ctx, put("members/operator"))
		return err
	})
	if victim != leader.holder {
		w.after(w.upTo(heartbeat), leader.holder.stop)
	}
	w.after(time.Second/2+w.upTo(pick(w, time.Second/2, heartbeat)), func() { victim.cut(forever) })
	w.cut(observer, w.upTo(heartbeat))
	if w.chance(0.5) { // it hangs between the two steps that end a lease
		if victim == leader.holder {
			w.cut(w.live()[1], heartbeat) // or it would take the second step
		}
		w.cut(observer, 0)
		w.trap(time.Second, func(l *link, name string) bool { return l == observer.link && name == pulse })
		w.cut(observer, heartbeat)
	}
	w.pass(shortTTL)
}

// absentSuccessor gives a seat to a member whose renewals a failover has lost, and which never reaches that primary. It finds the
// seat after a second failover.
func absentSuccessor(w *world) {
	w.populate(mixed, longTTL, shortTTL, longTTL)
	w.pass(shortTTL)
	leader, successor, observer := w.needHolder(mixed, 0), w.live()[1], w.live()[2]
	r := w.lagUnseen(successor, observer)
	w.pass(shortTTL - w.upTo(2*heartbeat))
	w.cut(successor, forever)
	w.promote(r, 0)
	w.pass(heartbeat + time.Second/2)
	w.after(0, func() { w.say("transfer: %v", leader.Term.(*tenure.Leadership).TransferTo(w.ctx, successor.id)) })
	w.pass(time.Second / 2)
	r = w.lag()
	w.cut(observer, 0)
	w.pass(w.upTo(heartbeat))
	w.promote(r, 0, w.except(successor)...)
	w.cut(successor, 0)
	w.pass(shortTTL)
}

// lagUnseen cuts an observer off after it has read a pulse of p. The replica keeps that pulse.
func (w *world) lagUnseen(p, observer *process) replica {
	w.awaitHeartbeat(p)
	w.pass(heartbeat * 9 / 10)
	w.cut(observer, forever)
	return w.lag()
}

// awaitHeartbeat returns the register of an idle process's pulse, when the process writes it.
func (w *world) awaitHeartbeat(p *process) (pulse string) {
	w.trap(2*heartbeat, func(l *link, name string) bool {
		pulse = name
		return l == p.link
	})
	return pulse
}

// lostWrite loses the creation of a key. Its writer must notice that, although the jump has passed its revision.
func lostWrite(w *world) {
	w.populate(short, shortTTL)
	l := w.net.connect()
	writer := w.open(l)
	defer writer.Close()
	w.cut(w.live()[0], time.Second)
	r := w.lag()
	if _, err := writer.Commit(w.ctx, put("data/run")); err != nil {
		w.t.Fatal(err)
	}
	w.promote(r, 0)
	if w.rand.IntN(2) == 1 {
		// The next heartbeat records the jump. docs/guarantees.md has the limit for a second failover before its end.
		w.pass(heartbeat + time.Second + w.upTo(heartbeat))
		w.promote(w.lag(), 0)
	}
	w.pass(w.upTo(2 * heartbeat))
	w.net.change(func() { l.server = w.net.primary })
	if _, err := writer.List(w.ctx, store.Keys("data/run")); !errors.Is(err, store.ErrWentBack) {
		w.fail(ruleUnnoticed, "the writer's listing returns %v", err)
	}
}

// newElection loses a whole election, and with it the longest TTL. Its second member mostly starts after the timer has ended.
// That delays no election with a TTL that the timer has outlasted.
func newElection(w *world) {
	const ttl = 2 * pastTTL
	w.populate(short, shortTTL)
	w.cut(w.live()[0], 2*time.Second)
	r, first := w.lag(), w.start("new", ttl)
	w.needHolder("new", time.Second)
	w.promote(r, 0, first)
	w.cut(first, forever)
	later := pick(w, w.upTo(pastTTL), waitOf(pastTTL)+w.upTo(longTTL), waitOf(pastTTL))
	w.pass(later)
	second := w.start("new", ttl)
	if later >= waitOf(pastTTL) {
		w.pass(time.Second)
		w.start("free", longTTL)
		w.needHolder("free", time.Second)
	}
	w.pass(ttl - later + heartbeat)
	if t := w.needHolder("new", ttl); t.holder != second {
		w.fail(ruleSlow, "%v goes on without its store", t)
	}
}

// lateWitness loses a hand-over. The members that have seen it reach the new primary only after its timer has ended.
func lateWitness(w *world) {
	name := w.populateAny()
	r, witnesses := w.lag(), w.live()
	w.resign(pick(w, w.held()...))
	w.pass(heartbeat)
	w.promote(r, 0, witnesses...)
	for _, p := range witnesses {
		w.cut(p, forever)
	}
	successor := w.start(name, longTTL)
	w.pass(waitOf(pastTTL) + w.upTo(longTTL))
	w.needHolders(0)
	terms := w.held()
	for _, p := range witnesses {
		w.cut(p, w.upTo(heartbeat))
	}
	w.pass(longTTL)
	for _, t := range terms {
		if errors.Is(t.Cause(), tenure.ErrLost) { // a shard may move
			w.fail(ruleLate, "%v has ended: %v", t, t.Cause())
		}
	}
	w.end(successor)
	w.pass(time.Second)
	w.needHolders(heartbeat)
}

// restored empties the store, or brings back the seat of an earlier holder, while the present one is cut off. The election with the
// short TTL waits for no other.
func restored(w *world) {
	w.populate(short, shortTTL)
	name := w.populateAny()
	w.pass(pick(w, 0, longTTL)) // younger members give way (rule F14 of package failover)
	backup := pick(w, w.net.snapshot(), &server{registers: map[string]register{}})
	t := pick(w, w.held()[1:]...)
	w.resign(t)
	w.pass(heartbeat)
	w.cut(w.needHolder(t.seat, longTTL).holder, 2*longTTL)
	w.restore(backup)
	w.start(name, shortTTL)
	w.pass(shortTTL)
	w.needHolder(short, waitOf(shortTTL))
	w.actFor(shortTTL)
}

// outlivedOffer gives a seat to a member that renews its lease, but reads nothing. The old primary deposes and replaces it, and the
// new one still has the offer.
func outlivedOffer(w *world) {
	name := pick(w, mixed, group)
	w.populate(name, longTTL, shortTTL, longTTL)
	w.needHolders(shortTTL)
	w.pass(heartbeat)
	blind, t := w.live()[1], pick(w, w.held()...)
	w.net.change(func() { blind.noReads = true })
	w.resign(t)
	w.pass(time.Second)
	r := w.lag()
	w.depose(t.seat)
	w.pass(shortTTL + w.upTo(shortTTL))
	w.promote(r, 0, w.except(blind)...)
	w.pass(w.upTo(heartbeat))
	w.net.change(func() { blind.noReads = false })
	w.pass(shortTTL)
}

// unnoticedCrashes restarts a volatile server several times, empty or with the same snapshot. Each time the holders are cut off, and only
// a new process reaches the server.
func unnoticedCrashes(w *world) {
	w.net.change(func() { w.net.volatile = true })
	snapshots := []*server{w.net.snapshot(), {registers: map[string]register{}}}
	name := pick(w, mixed, group)
	w.start(name, longTTL)
	for range 3 {
		w.needHolders(waitOf(pastTTL))
		w.pass(w.upTo(shortTTL))
		earlier := w.live()[0]
		w.cut(earlier, forever)
		w.crash(pick(w, snapshots...))
		w.start(name, longTTL)
		w.pass(longTTL)
		w.end(earlier)
	}
	w.needHolders(waitOf(pastTTL))
}

// lostOrders loses a pause in a crash, which the members of another election may notice first. Later it loses the unpause, together
// with the pause, while a member that has not seen the unpause is cut off.
func lostOrders(w *world) {
	w.net.change(func() { w.net.volatile = true })
	w.populate(short, shortTTL)
	name := w.populateAny()
	snapshots := []*server{w.net.snapshot(), {registers: map[string]register{}}}
	w.operate("pause", func(ctx context.Context, st store.Store) error {
		return tenure.NewView(st, name).Pause(ctx, tenure.Reason{})
	})
	w.pass(2 * heartbeat)
	members, terms := w.live()[1:], len(w.all())
	for _, p := range members {
		w.cut(p, w.upTo(shortTTL/2))
	}
	w.crash(pick(w, snapshots...))
	w.start(name, longTTL)
	w.pass(2 * waitOf(pastTTL))
	for _, t := range w.all()[terms:] {
		if t.seat != short {
			w.fail(rulePause, "%v has begun", t)
		}
	}

	absent := pick(w, members...)
	w.cut(absent, forever)
	w.operate("unpause", func(ctx context.Context, st store.Store) error { return tenure.NewView(st, name).Unpause(ctx) })
	w.pass(2 * heartbeat)
	w.crash(pick(w, snapshots...))
	w.cut(absent, shortTTL)
	w.pass(shortTTL)
	w.end(pick(w, members...))
	w.pass(longTTL)
	w.needHolders(2 * waitOf(pastTTL))
}
