package failoversim

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// act takes one step of a user or an operator.
func (w *world) act() {
	p, held := pick(w, w.live()...), w.held()
	switch step := w.rand.IntN(8); {
	case step < 3 && len(held) > 0:
		w.resign(pick(w, held...))
	case step == 3 && len(held) > 0:
		t := pick(w, held...)
		w.after(0, func() { w.say("%v commits: %v", t, commitThrough(w.ctx, t)) })
	case step == 4 && len(held) > 0:
		w.depose(pick(w, held...).seat)
	case step == 5:
		w.depose(p.election)
	case step == 6:
		w.end(p)
		w.start(p.election, p.ttl)
	default:
		w.operate("commit for replaced terms", w.commitLate)
	}
}

// actFor lets d pass, with up to three steps.
func (w *world) actFor(d time.Duration) {
	for range w.rand.IntN(4) {
		part := w.upTo(d + 1)
		w.pass(part)
		w.act()
		d -= part
	}
	w.pass(d)
}

func (w *world) resign(t *term) {
	w.say("%v resigns", t)
	w.after(0, func() { _ = t.Resign(w.ctx) }) // the term ends in any case
}

func (w *world) depose(seat string) {
	w.operate("depose "+seat, func(ctx context.Context, st store.Store) error {
		if name, ok := strings.CutPrefix(seat, group+"/"); ok {
			return shard.Depose(ctx, st, group, name)
		}
		view := tenure.NewView(st, seat)
		leader, ok, err := view.Read(ctx)
		if !ok {
			return err
		}
		return view.Depose(ctx, leader.Token, tenure.Reason{})
	})
}

func commitThrough(ctx context.Context, t *term) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, err := tenure.Commit(ctx, t.Term, put("work"))
	return err
}

// replica has stopped following the primary.
type replica struct{ state *server }

func (w *world) lag() replica {
	w.say("a replica stops following")
	return replica{w.net.snapshot()}
}

// promote makes a replica the primary. Hidden processes do not reach it while their terms can last.
//
// If the store shows commits early, the old primary lives on for them. It acknowledges writes for as long as another replica
// follows it, and the new one does so afterwards. Otherwise the old primary is stopped.
func (w *world) promote(r replica, followed time.Duration, hidden ...*process) {
	w.say("the replica is promoted")
	next := r.state.clone()
	next.promoted = true
	away := map[*process]time.Duration{}
	for _, p := range hidden {
		away[p] = followed + longTTL + w.upTo(shortTTL)
		w.say("%s stays behind for %v", p.id, away[p])
	}
	w.net.change(func() {
		for _, p := range w.processes {
			if away[p] == 0 {
				p.server = next
			} else if !w.visibleEarly {
				p.cutUntil = time.Now().Add(away[p])
				p.server = next
			}
		}
	})
	for p, d := range away {
		w.after(d, func() { w.net.change(func() { p.server = w.net.newest }) })
	}
	w.net.change(func() { w.net.newest = next })
	known := len(w.processes)
	if w.visibleEarly && followed > 0 {
		w.actFor(followed)
		w.say("the last replica leaves the old primary")
	}
	w.net.change(func() {
		w.net.primary = next
		for _, p := range w.processes[known:] {
			p.server = next
		}
		w.dropClients()
	})
}

// dropClients cuts off the commands of operators. The caller holds the network's mutex.
func (w *world) dropClients() {
	for _, l := range w.clients {
		l.cutUntil = time.Now().Add(forever)
	}
	w.clients = nil
}

// restore replaces the primary's data. As the guarantees assume, a process that remembers the last revision reaches it first.
// restore does nothing if the store refuses that process beforehand.
func (w *world) restore(backup *server) {
	l := w.net.connect()
	witness := w.open(l)
	defer witness.Close()
	w.net.change(func() {
		for _, p := range w.processes {
			p.cutUntil = time.Now().Add(max(time.Until(p.cutUntil), time.Second))
		}
		w.dropClients()
	})
	if _, err := witness.Commit(w.ctx, put("members/witness")); err != nil {
		return
	}
	w.say("the store is restored to %d registers", len(backup.registers))
	w.net.change(func() {
		l.server = backup.clone()
		w.net.primary, w.net.newest = l.server, l.server
		for _, p := range w.processes {
			p.server = l.server
		}
	})
	if _, err := witness.List(w.ctx, store.Keys("members/witness")); !errors.Is(err, store.ErrWentBack) {
		w.fail(ruleUnnoticed, "a listing after a restore returns %v", err)
	}
}

// crash replaces the primary's data, and no process is there to notice. A server that comes back with data reports its restart.
func (w *world) crash(data *server) {
	w.say("the server restarts with %d registers", len(data.registers))
	next := data.clone()
	next.promoted = len(data.registers) > 0
	w.net.change(func() {
		w.net.primary, w.net.newest = next, next
		for _, p := range w.processes {
			p.server = next
		}
		w.dropClients()
	})
}

// trap waits for a write that matches, for at most d. match runs before the write, under the network's mutex.
func (w *world) trap(d time.Duration, match func(l *link, name string) bool) {
	sprung := make(chan struct{})
	w.net.change(func() {
		w.net.trap = func(l *link, name string) bool {
			if !match(l, name) {
				return false
			}
			close(sprung)
			return true
		}
	})
	select {
	case <-sprung:
	case <-time.After(d):
	}
	w.net.change(func() { w.net.trap = nil })
}

// needHolders fails unless all seats of the live processes are held within the limit.
func (w *world) needHolders(limit time.Duration) {
	end := time.Now().Add(limit)
	for _, p := range w.live() {
		if p.election != group {
			w.needHolder(p.election, time.Until(end))
			continue
		}
		for i := range shards {
			w.needHolder(group+"/"+strconv.Itoa(i), time.Until(end))
		}
	}
}

func (w *world) needHolder(seat string, limit time.Duration) *term {
	for end := time.Now().Add(limit); ; w.pass(250 * time.Millisecond) {
		if t := w.current(seat); t != nil {
			return t
		}
		if !time.Now().Before(end) {
			w.fail(ruleSlow, "%s has had no holder for %v", seat, limit)
			w.t.FailNow()
		}
	}
}
