//go:build unix

package faults

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/signal"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/tenuretest"
)

// This file is the program of a worker: a member that leads, writes, observes and publishes, and reports every event.

// The elections of workers.
const (
	steady    = "steady"    // a leader works until it is stopped
	requeuing = "requeuing" // it returns after a moment
	resigning = "resigning" // it uses Campaign, and resigns or transfers after a moment
	disturbed = "disturbed" // other clients take its seat and its lease, so it has a session of its own
	fleet     = "fleet"     // also the name of the cluster
)

const (
	writesKey = "log"
	// A node puts fixedKey once, so only the library can bring it back.
	fixedKey = "fixed"
	// A node's next call after a value with this suffix is a Delete.
	thenDelete = "-"
)

// runWorker ends in order at SIGTERM.
func (p *program) runWorker(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	if p.Defect != "" {
		p.st = &defectiveStore{Store: p.st, defect: p.Defect}
	}
	var tasks sync.WaitGroup
	run := func(task func() error) {
		tasks.Go(func() {
			if err := task(); ctx.Err() == nil {
				p.say(note{Kind: violated, Text: "a task has ended"}, err)
			}
		})
	}
	var members []*tenure.Member
	for id, elections := range map[string][]string{p.ID: {steady, requeuing, resigning}, disturbed + "/" + p.ID: {disturbed}} {
		var m *tenure.Member
		if err := p.awaitStart(ctx, func(ctx context.Context) (err error) {
			// The work tries fenced writes after its term, so it may return late.
			m, err = tenure.Join(ctx, p.st, tenure.Options{ID: id, TTL: p.TTL, FlapLimit: -1, NeverExit: true, Trace: p.termTrace()})
			return err
		}); err != nil {
			return err
		}
		members = append(members, m)
		for _, name := range elections {
			run(func() error { return p.reportLeaders(ctx, name) })
			run(func() error { return p.leadAndWrite(ctx, m, name) })
		}
	}
	run(func() error { return p.runNode(ctx) })
	tasks.Wait()
	return errors.Join(members[0].Close(), members[1].Close(), p.st.Close())
}

// awaitStart also outwaits the session of an earlier process, to which each new leader of etcd gives its full time again.
func (p *program) awaitStart(ctx context.Context, start func(context.Context) error) error {
	for {
		if err := store.Await(ctx, start, p.trouble); !errors.Is(err, tenure.ErrDuplicateMember) {
			return err
		}
	}
}

func (p *program) report(kind tenuretest.Kind, seat string, token tenure.Token, err error) {
	p.say(note{Kind: reported, Event: kind, Seat: seat, Token: token}, err)
}

func (p *program) termTrace() *tenure.Trace {
	return &tenure.Trace{
		SessionLost: func(_ tenure.SessionInfo, err error) { p.say(note{Kind: lostSession}, err) },
		Elected:     func(t tenure.TermInfo) { p.report(tenuretest.Elected, t.Election, t.Token, nil) },
		Ended:       func(t tenure.TermInfo, cause error) { p.report(tenuretest.Ended, t.Election, t.Token, cause) },
	}
}

func (p *program) reportLeaders(ctx context.Context, name string) error {
	p.report(tenuretest.Observing, name, 0, nil)
	for e, err := range tenure.NewView(p.st, name).Observe(ctx) {
		if err != nil {
			return err
		}
		n := note{Kind: reported, Event: tenuretest.ObservedNone, Seat: name, Token: e.Leader.Token, Revision: e.Revision}
		switch e.Kind {
		case tenure.Elected:
			n.Event, n.Text = tenuretest.ObservedLeader, workerOf(e.Leader.Member)
		case tenure.Gap:
			n.Event = tenuretest.ObservedGap
		}
		p.say(n, nil)
	}
	return nil
}

func (p *program) leadAndWrite(ctx context.Context, m *tenure.Member, name string) error {
	if name != resigning {
		return m.Lead(ctx, name, p.reportWork, tenure.LeadOptions{Requeue: true})
	}
	for sleep(ctx, tick) {
		l, err := m.Campaign(ctx, name, tenure.CampaignOptions{})
		if errors.Is(err, tenure.ErrAlreadyCandidate) { // the end of the last campaign is not known yet
			continue
		} else if err != nil {
			return err
		}
		p.hold(l.Context(), l)
		handing, cancel := context.WithTimeout(ctx, p.TTL)
		if next := workerIDs[rand.N(len(workerIDs))]; next == p.ID || l.TransferTo(handing, next) != nil {
			_ = l.Resign(handing) // the term ends in any case
		}
		cancel()
		p.sample(l)
	}
	return nil
}

func (p *program) reportWork(ctx context.Context, t tenure.Term) error {
	l := t.(*tenure.Leadership)
	p.report(tenuretest.WorkBegan, l.Election(), l.Token(), nil)
	p.hold(ctx, l)
	p.report(tenuretest.WorkReturned, l.Election(), l.Token(), nil)
	return nil
}

// hold samples a term and writes under it. It does both once more after the end, like work that takes a moment to stop.
func (p *program) hold(ctx context.Context, l *tenure.Leadership) {
	length := time.Hour
	if l.Election() == requeuing || l.Election() == resigning {
		length = 3*tick + rand.N(p.TTL)
	}
	ctx, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	var writer sync.WaitGroup
	writer.Go(func() {
		for i := 0; sleep(ctx, p.TTL/10); i++ {
			p.write(ctx, l, i)
		}
	})
	for p.sample(l); sleep(ctx, tick/5); {
		p.sample(l)
	}
	writer.Wait()
	time.Sleep(rand.N(tick)) // the time to stop
	p.write(context.WithoutCancel(ctx), l, -1)
	p.sample(l)
}

// sample reports true with a time from before the call, and false with a time from after it. So no delay falsifies either.
func (p *program) sample(l *tenure.Leadership) {
	if now := time.Now(); l.Held() || p.Defect == alwaysHeld {
		p.say(note{Kind: reported, Event: tenuretest.Held, At: now, Seat: l.Election(), Token: l.Token()}, nil)
	} else {
		p.report(tenuretest.NotHeld, l.Election(), l.Token(), nil)
	}
}

// write makes a guarded write. One with an odd number does not check the term first, like a process that was paused after the check.
func (p *program) write(ctx context.Context, l *tenure.Leadership, number int) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	value, _ := json.Marshal(tenuretest.Event{ // it has only texts and numbers
		Kind: tenuretest.Wrote, Member: p.ID, Election: l.Election(), Token: l.Token(), Text: strconv.Itoa(number),
	})
	commit, key, guard := l.Commit, writesKey, []store.Cond(nil)
	if number%2 != 0 {
		commit, key = p.st.Commit, store.Path(tenure.Data(p.st), key)
		if p.Defect != unguarded {
			guard = append(guard, l.Guard().Cond())
		}
	}
	switch res, err := commit(ctx, store.Tx{If: guard, Then: []store.Op{store.Put(key, value, store.NoLease)}}); {
	case err == nil && res.Committed:
		p.say(note{Kind: reported, Event: tenuretest.Confirmed, Seat: l.Election(), Token: l.Token(), Revision: res.Revision}, nil)
	case err == nil, errors.Is(err, tenure.ErrLost):
		p.say(note{Kind: wasRefused, Text: string(value)}, nil)
	}
}

// runNode starts a node, publishes and watches for some TTLs, stops it, and begins again.
func (p *program) runNode(ctx context.Context) error {
	var routines atomic.Int32
	alone := func() (done func()) {
		if routines.Add(1) > 1 {
			p.say(note{Kind: violated, Text: "two routines of a node run together"}, nil)
		}
		return func() { routines.Add(-1) }
	}
	tickDiffers := func(other cluster.Info) { // all workers have the same
		p.say(note{Kind: violated, Text: fmt.Sprintf("%s is said to have a tick of %v", other.ID, other.Tick)}, nil)
	}
	n, err := cluster.New(p.st, fleet, p.ID, cluster.Options{
		TTL: p.TTL, Tick: tick, NeverExit: true, Trace: &cluster.Trace{Leadership: p.termTrace(), TickDiffers: tickDiffers},
		Leader:   func(ctx context.Context, t tenure.Term) error { defer alone()(); return p.reportWork(ctx, t) },
		Follower: func(ctx context.Context) error { defer alone()(); sleep(ctx, rand.N(p.TTL)); return nil },
	})
	if err != nil {
		return err
	}
	for err == nil && ctx.Err() == nil {
		if err = p.awaitStart(ctx, n.Start); err != nil {
			break
		}
		running, cancel := context.WithTimeout(ctx, 5*p.TTL+rand.N(15*p.TTL))
		var tasks sync.WaitGroup
		tasks.Go(func() { p.publish(running, n, "jobs/1") }) // the store must escape both keys
		tasks.Go(func() { p.publish(running, n, "100%") })
		tasks.Go(func() { reportWatch(p, stateWatch, n.WatchPrefix(context.WithoutCancel(ctx), ""), stateEvent) })
		tasks.Go(func() { reportWatch(p, nodesWatch, n.WatchNodes(context.WithoutCancel(ctx)), nodeEvent) })
		_ = n.Put(running, fixedKey, []byte("1")) // the test waits for it
		for i := 0; sleep(running, rand.N(p.TTL)); i++ {
			_ = n.SetTags(running, map[string]string{"n": strconv.Itoa(i)}) // etcd's history has the result
		}
		cancel()
		err = n.Stop(context.WithoutCancel(ctx))
		tasks.Wait()
	}
	return errors.Join(err, n.Close())
}

// publish puts rising values under a key, reads them back, and deletes some. It repeats a call that has timed out.
func (p *program) publish(ctx context.Context, n *cluster.Clustered, key string) {
	var err error
	for err == nil && sleep(ctx, rand.N(p.TTL/2)) {
		value, deletes := strconv.FormatInt(time.Now().UnixNano(), 10), rand.N(4) == 0
		if deletes {
			value += thenDelete
		}
		if err = store.Await(ctx, func(ctx context.Context) error { return n.Put(ctx, key, []byte(value)) }, nil); err != nil {
			break
		}
		p.say(note{Kind: published, Text: value}, nil)
		if read, found, err := n.Get(ctx, key); err == nil && found && string(read) != value {
			p.say(note{Kind: violated, Text: fmt.Sprintf("it reads %s after a Put of %s", read, value)}, nil)
		}
		if deletes {
			err = store.Await(ctx, func(ctx context.Context) error { return n.Delete(ctx, key) }, nil)
		}
	}
	if ctx.Err() == nil {
		p.say(note{Kind: violated, Text: "it cannot publish"}, err)
	}
}

// sleep reports whether the context has outlasted the time.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}
