package protocol_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// schedule is a setting and the steps in it. A seed determines all of it before the run begins.
// Each step makes sense without the others, so a schedule can be shortened by leaving steps out.
type schedule struct {
	seed uint64
	setting
	ops []op
}

// op is one step of a schedule. Its numbers are taken modulo the number of members, elections and
// so on.
type op struct {
	kind      opKind
	who, what uint8
	x         uint16
}

type opKind uint8

const (
	// Normal operation.
	opServe opKind = iota
	opAnswer
	opDeliver
	opFlow
	opPass
	opCampaign
	opLeave
	opDrained
	opAsk
	opWrite
	opVerify
	opJoin
	opAnnounce
	opTransfer
	opBar
	// Actions of operators.
	opOrder
	opDepose
	opPauseElection
	opDrain
	// Faults.
	opLoseReply
	opLoseRequest
	opDelay
	opTwice
	opRepeatReply
	opLate
	opPause
	opSleep
	opSetClock
	opPartition
	opStall
	opCompact
	opCoalesce
	opRestart
	opCrash
	// Actions that break the assumptions.
	opRevoke
	opDeleteSeat
	opOverwriteSeat
	opDeleteCandidate
	// A failover; only makeFailover has these steps.
	opFailover
	opDeposeStranded
	opReconnect
	opLag
	// Only makeClearance has these steps.
	opRun
	opBlind
	opHandOver
	// Only makeMove has these steps.
	opMove
	opForget
	opGroup
	// Only makeTries has this step.
	opTry

	opKinds
)

var opNames = [opKinds]string{
	"request served", "reply delivered", "watch event delivered", "a member is up to date", "time passes",
	"campaign", "resign or withdraw", "function returns", "ask Held", "guarded write", "verify", "join again",
	"announce", "transfer by the leader", "policy flip", "transfer by an operator", "depose", "election paused", "drain",
	"reply lost", "request lost", "request delayed", "request applied twice", "reply repeated", "late effect",
	"pause", "host suspended", "wall clock set", "partition", "watch stalled", "history compacted", "changes coalesced",
	"store restarted", "crash",
	"lease revoked by another", "seat deleted by another", "seat overwritten by another", "candidate deleted by another",
	"failover", "depose on the old primary", "promoted server reached", "a replica lags",
	"members run", "reads fail", "hand-over",
	"election moved", "move forgotten", "group made or deleted", "try",
}

func (k opKind) String() string { return opNames[k] }

// fault reports whether the step is a fault.
func (k opKind) fault() bool { return k >= opLoseReply && k != opTry }

// in reports whether the step may occur in schedules that break the assumptions (abuse), or in
// those that do not.
func (k opKind) in(abuse bool) bool { return k < opRevoke || abuse && k < opFailover }

// weights says how often each step occurs. The weights of faults are scaled by a rate of each
// schedule.
var weights = [opKinds]float64{
	opServe: 14, opAnswer: 12, opDeliver: 10, opFlow: 16, opPass: 14,
	opCampaign: 4, opLeave: 5, opDrained: 6, opAsk: 1, opWrite: 2, opVerify: 0.5, opJoin: 4,
	opAnnounce: 1, opTransfer: 1, opBar: 1, opOrder: 1.5, opDepose: 1.5, opPauseElection: 0.7, opDrain: 1,

	opLoseReply: 2, opLoseRequest: 2, opDelay: 3, opTwice: 0.5, opRepeatReply: 0.5, opLate: 8,
	opPause: 1.5, opSleep: 0.7, opSetClock: 0.7, opPartition: 2.5, opStall: 2.5, opCompact: 1, opCoalesce: 0.5,
	opRestart: 0.3, opCrash: 1.2,

	opRevoke: 0.8, opDeleteSeat: 0.8, opOverwriteSeat: 0.8, opDeleteCandidate: 0.5,
}

// makeSchedule makes the schedule of a seed.
func makeSchedule(seed uint64, abuse bool, mut mutation) schedule {
	r := rand.New(rand.NewPCG(seed, 1))
	s := schedule{seed: seed,
		abuse:     abuse,
		members:   2 + min(r.IntN(6), r.IntN(6)), // small numbers are more frequent
		elections: 1 + min(r.IntN(3), r.IntN(3)),
		margin:    pick(r, []time.Duration{time.Millisecond, simTTL / 50, simTTL / 10}),
		lag:       pick(r, []time.Duration{0, 0, simTTL / 10, simTTL}),
		near:      1 + int(seed%3),
		watches:   int(seed / 3 % 4),
		mutation:  mut,
		crossing:  seed%8 == 0,
		overlaps:  seed%5 == 1, readsAhead: seed%7 < 3, carries: seed%11 < 5}
	drift := simDrift / 2.01 // so the rates of any two clocks differ by less than simDrift
	if abuse && r.IntN(2) == 0 {
		drift = 0.2
	}
	rate := func() float64 { return 1 + drift*(2*r.Float64()-1) }
	if r.IntN(2) == 0 {
		rate = func() float64 { return 1 + drift*float64(1-2*r.IntN(2)) } // as far apart as allowed
	}
	s.rate = rate()
	for range s.members {
		s.hosts = append(s.hosts, host{ttl: pick(r, []time.Duration{simTTL, simTTL, 2 * simTTL}), rate: rate(), sleeps: r.IntN(2) == 0})
	}
	w, total := weights, 0.0
	intensity := 3 * r.Float64() * r.Float64()
	for k := range w {
		switch kind := opKind(k); {
		case !kind.in(abuse):
			w[k] = 0
		case kind.fault():
			w[k] *= intensity
			if r.IntN(3) == 0 {
				w[k] = 0 // without some kinds of faults, the others have more effect
			}
		}
		total += w[k]
	}
	s.ops = make([]op, 100+r.IntN(200))
	for i := range s.ops {
		at := r.Float64() * total
		kind := opKind(0)
		for ; kind < opFailover-1 && at >= w[kind]; kind++ {
			at -= w[kind]
		}
		v := r.Uint32()
		s.ops[i] = op{kind, uint8(v), uint8(v >> 8), uint16(v >> 16)}
	}
	return s
}

// run runs a schedule, and returns the first violation, or nil.
func (s schedule) run(c *coverage, tale *tale) (found *violation) {
	w := newWorld(s.setting, c, tale)
	defer func() {
		switch v := recover().(type) {
		case nil:
		case violation:
			found = &v
		default:
			panic(v)
		}
	}()
	c.schedules++
	c.steps += len(s.ops)
	for i, m := range w.members {
		m.campaign(i % s.elections)
	}
	if s.seed%2 == 0 {
		w.settle() // so that the first faults hit members that are working
	}
	for _, o := range s.ops {
		w.do(o)
	}
	w.calm()
	if w.moving {
		w.endMoves()
	}
	w.run(boundOf(w.setting))
	w.endTries()
	w.mustLead()
	w.mustWatch()
	w.tale.end()
	for _, m := range w.members {
		for i := range m.wants {
			m.leave(i, true)
		}
	}
	w.run(boundOf(w.setting))
	w.mustLead()
	w.mustBeEmpty()
	return w.found
}

// calm ends the faults. From now on functions return when they should, and processes that have
// ended start again.
func (w *world) calm() {
	w.tale.calm()
	w.late = nil
	w.endFailover()
	for _, e := range slices.Clone(w.kv.entries) {
		if strings.HasPrefix(e.Key, keyspace.PausePrefix) && !isMark(&e) || strings.HasPrefix(e.Key, keyspace.DrainPrefix) {
			w.toggle(e.Key)
		}
	}
	for _, m := range w.members {
		m.cut, m.handle.blind, m.pausedTo = false, false, min(m.pausedTo, w.now)
		m.sleepsTo = min(m.sleepsTo, w.now)
		m.watch.stalled, m.orders.stalled, m.noLines = false, false, false
		for i := range m.barred {
			if m.barred[i] && m.running() {
				m.bar(i)
			}
			m.barred[i] = false
		}
	}
	w.calmed = true
}

// boundOf returns the time after the faults within which each election must have a leader. Old
// sessions must expire, the others must notice that, and failed requests must be repeated.
func boundOf(s setting) time.Duration {
	ttl := slices.MaxFunc(s.hosts, func(a, b host) int { return cmp.Compare(a.ttl, b.ttl) }).ttl
	if s.abuse {
		ttl = simLongest // for a seat that cannot be read
	}
	return time.Duration(float64(ttl+s.lag)*1.3) + 2*ttl/3 + time.Duration(s.members)*ttl/50
}

// do carries out one step.
func (w *world) do(o op) {
	m := w.victim(o)
	i := int(o.what) % len(w.elections)
	lines := o.what%2 == 1 // the step concerns the watches of the lines or of the orders
	x := int(o.x)
	switch o.kind {
	case opServe:
		if len(m.requests) > 0 && !m.cut {
			m.serve(x % len(m.requests))
		}
	case opAnswer:
		if len(m.replies) > 0 && m.running() && !m.cut {
			m.answer(x % len(m.replies))
		}
	case opDeliver:
		switch {
		case !m.running() || m.cut:
		case lines && x%2 == 0 && !m.orders.stalled:
			m.deliver(&m.orders)
		case lines && !m.noLines:
			m.followAny()
		case !lines && !m.watch.stalled:
			m.deliverSeat(x)
		}
	case opFlow:
		m.flow()
	case opPass:
		w.pass(time.Duration(x) * (simTTL / 8) / (1 << 16))
	case opCampaign:
		if a := &m.attempts[i]; m.terms[i].token == 0 && m.running() && (!a.try || !a.open) {
			a.try = false
			m.priority[i] = x % 2
			m.yields[i] = time.Duration(x/2%2) * simTTL / 4
			m.campaign(i)
		}
	case opLeave:
		if m.running() {
			m.leave(i, x%4 > 0)
		}
	case opDrained:
		if w.now >= m.pausedTo {
			m.drained(i, simTTL/2*time.Duration(max(0, x%8-5)))
		}
	case opAsk:
		m.ask(i)
	case opWrite:
		m.write(i)
	case opVerify:
		m.verify(i)
	case opJoin:
		if m.s == nil && w.now >= m.pausedTo {
			m.join()
		}
	case opAnnounce:
		m.announce(i)
	case opTransfer:
		if m.running() && m.terms[i].token != 0 {
			m.leaveTo(i, x%4 == 0, w.nominee(w.members[x%len(w.members)], x/4))
		}
	case opBar:
		if m.running() {
			m.bar(i)
		}
	case opOrder:
		w.order(i, m)
	case opDepose:
		w.depose(i, x%3 == 0)
	case opPauseElection:
		w.togglePause(i)
	case opDrain:
		if w.toggle(keyspace.DrainKey(m.name)) {
			w.happenedAll(hapDrain)
		}
	case opFailover:
		w.failOver(x | x>>8) // most members are stranded
	case opDeposeStranded:
		w.deposeStranded(i, x%3 == 0)
	case opReconnect:
		m.reconnect()
	case opLag:
		w.lagBehind()
	case opRun:
		w.runAndClear(time.Duration(x) * simLongest / (1 << 16))
	case opBlind:
		m.handle.blind = !m.handle.blind
		w.tale.logf("the reads of %s fail: %v", m.name, m.handle.blind)
	case opHandOver:
		w.handOver(i, m)
	case opMove:
		w.moveOut(i, x%4 > 0)
	case opForget:
		w.forget(i)
	case opTry:
		m.try(i)
	case opGroup:
		w.toggleGroup(i)
	default:
		w.strike(o.kind, m, i, lines, x)
	}
}

// victim returns the member that a step concerns. Half of the faults look for a leader.
func (w *world) victim(o op) *member {
	at := int(o.who) % len(w.members)
	if o.kind.fault() && o.x&1 == 0 {
		for i := range w.members {
			if m := w.members[(at+i)%len(w.members)]; m.leads() {
				return m
			}
		}
	}
	return w.members[at]
}

// strike injects a fault, and counts whether it hit a leader.
func (w *world) strike(kind opKind, m *member, i int, lines bool, x int) {
	inOffice := m.leads()
	struck, during := true, time.Duration(0)
	switch kind {
	case opLoseReply, opLoseRequest, opDelay, opTwice:
		if struck = len(m.requests) > 0; struck {
			w.spoil(kind, m, m.take(x%len(m.requests)))
		}
	case opRepeatReply:
		if struck = len(m.replies) > 0 && m.running(); struck {
			ev := m.replies[x%len(m.replies)].event
			m.answer(x % len(m.replies))
			m.step(ev)
		}
	case opLate:
		if struck = len(w.late) > 0; struck {
			w.takeEffect(x % len(w.late))
		}
	case opPause:
		during = time.Duration(x) * (2 * simTTL) / (1 << 16)
		m.pausedTo = w.now + int64(during)
	case opSleep:
		if struck = m.host.sleeps; struck {
			during = time.Duration(x) * (2 * simTTL) / (1 << 16)
			m.sleepsTo = w.now + int64(during)
			m.pausedTo = max(m.pausedTo, m.sleepsTo)
		}
	case opSetClock:
		if struck = !m.host.sleeps; struck {
			m.jump += int64(x-1<<15) * int64(2*simTTL) / (1 << 15)
		}
	case opPartition:
		m.cut = !m.cut
		struck = m.cut
	case opStall:
		stalled := &m.watch.stalled
		switch {
		case lines && x%4 < 2:
			stalled = &m.orders.stalled
		case lines:
			stalled = &m.noLines
		}
		*stalled = !*stalled
		struck = *stalled
	case opCompact:
		m.breakWatches()
	case opCoalesce:
		for _, wt := range m.watches() {
			wt.coalesce()
		}
		for i := range m.lines {
			m.lines[i].coalesce()
		}
	case opRestart:
		w.restart()
	case opCrash:
		if struck = m.s != nil; struck {
			lease := m.lease
			m.crash()
			if x%2 == 0 && w.kv.alive(lease) { // something on its host has noticed its death
				w.expire(lease)
			}
		}
	case opRevoke:
		id := store.LeaseID(1 + x%len(w.kv.leases))
		if x%2 == 0 {
			id = m.lease
		}
		if struck = w.kv.alive(id); struck {
			w.expire(id)
		}
	case opDeleteSeat:
		w.third(store.Delete(w.seats[i]))
	case opOverwriteSeat:
		value := []byte("nobody can read this")
		lease := store.NoLease
		if e := w.kv.get(w.seats[i]); x%2 == 0 && e != nil {
			value, lease = e.Value, e.Lease // the same value makes another term, too
		}
		w.third(store.Put(w.seats[i], value, lease))
	case opDeleteCandidate:
		w.third(store.Delete(keyspace.CandidateKey(w.elections[i], m.session)))
	}
	if struck {
		w.coverage.fault(kind, inOffice)
		w.tale.fault(kind, m, during)
	}
	w.check()
}

// spoil applies a fault to a request.
func (w *world) spoil(kind opKind, m *member, req request) {
	switch kind {
	case opLoseReply:
		if a, ok := req.action.(protocol.Commit); ok {
			w.happened(w.index(a.Election), hapLostReply)
		}
		w.handle(m, req, nil)
		m.replies = append(m.replies, w.handle(m, req, errLost))
	case opLoseRequest:
		m.replies = append(m.replies, w.handle(m, req, errLost))
	case opDelay:
		m.giveUp(req)
	case opTwice: // a connection sends the request again, and the second reply counts
		if _, ok := req.action.(protocol.Commit); !ok {
			m.reply(req)
			w.neverKnown(req)
			return
		}
		w.handle(m, req, nil)
		m.reply(req)
	}
}

// third makes a write of another client.
func (w *world) third(ops ...store.Op) {
	if events, err := w.kv.write(ops); err == nil {
		w.publish(events, false)
	}
}

// coalesce drops changes that are followed by a later change of the same key. It never drops a
// deletion.
func (wt *watch) coalesce() {
	for i := len(wt.queue) - 2; i >= 0; i-- {
		overtaken := slices.ContainsFunc(wt.queue[i+1:], func(ev store.Event) bool { return ev.Entry.Key == wt.queue[i].Entry.Key })
		if overtaken && !wt.queue[i].Deleted {
			wt.queue = slices.Delete(wt.queue, i, i+1)
		}
	}
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }
