//go:build unix

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/tenuretest"
)

// The elections, and how their leaders work.
const (
	steady = "steady" // they work until they are stopped
	brisk  = "brisk"  // they return after a moment, and queue again
	loose  = "loose"  // they lead without a function, and resign or transfer after a moment
	prey   = "prey"   // like steady, but other clients attack the leader
)

const (
	prefix    = "tenure/"
	lingering = 100 * time.Millisecond // the longest time that functions take to return
	workerEnv = "TENURE_CHAOS_WORKER"  // has the orders of a worker
)

// The pace of a campaign.
var (
	ttl          = 2 * time.Second
	publishEvery = 600 * time.Millisecond // for each key, on average
	writeEvery   = 50 * time.Millisecond
	sampleEvery  = 5 * time.Millisecond
)

// slowDown sets the pace of a short campaign, which must get by with little processor time.
func slowDown() {
	ttl = 5 * time.Second
	publishEvery, writeEvery, sampleEvery = 5*publishEvery, 5*writeEvery, 5*sampleEvery
}

// orders has the settings of a worker.
type orders struct {
	ID        string
	Nth       int // the number of this start
	Endpoints []string
	Elections []string
	Calm      bool   // it calls slowDown
	Broken    string // the way in which it is broken; see broken.go
}

// worker is a process that wants to lead some elections, and observes them.
type worker struct {
	*printer
	orders
	*sampler
	st   store.Store
	m    *tenure.Member
	live sync.WaitGroup
}

// runWorker is the main function of a worker's process. It ends with its standard input. A line on
// that input means that its node must be quiet.
func runWorker(text string) error {
	var o orders
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		return err
	}
	if o.Calm {
		slowDown()
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	hush := make(chan struct{})
	go func() {
		in := bufio.NewReader(os.Stdin)
		if _, err := in.ReadString('\n'); err == nil {
			close(hush)
			_, _ = io.Copy(io.Discard, in)
		}
		cancel()
	}()
	out := newPrinter(os.Stdout)
	w := &worker{printer: out, orders: o, sampler: newSampler(out)}
	w.breakSampler()
	if err := w.join(ctx); err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	w.print(report{What: joined})
	sampling, stop := context.WithCancel(context.Background()) // until everything is closed
	var last sync.WaitGroup
	last.Go(func() { w.run(sampling) })
	last.Go(func() { w.breathe(sampling) })
	for _, election := range o.Elections {
		w.live.Go(func() { w.observe(ctx, election) })
		w.live.Go(func() { w.campaign(ctx, election) })
	}
	w.live.Go(func() { w.beNode(ctx, hush) })
	<-ctx.Done()
	err := w.m.Close()
	w.live.Wait()
	w.sample()
	stop()
	last.Wait()
	return errors.Join(err, w.st.Close())
}

// join opens the store and joins. It repeats that while etcd is away.
func (w *worker) join(ctx context.Context) error {
	for {
		err := w.tryJoin(ctx)
		if err == nil || ctx.Err() != nil || !passes(err) {
			return err
		}
		w.print(report{What: tenuretest.Note.String(), Text: "cannot join"}.because(err))
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
		}
	}
}

func (w *worker) tryJoin(ctx context.Context) error {
	etcd, err := etcdstore.Open(ctx, etcdstore.Config{Endpoints: w.Endpoints, Prefix: prefix})
	if err != nil {
		return err
	}
	w.st = ledger{w.breakStore(etcd), w.printer}
	w.m, err = tenure.Join(ctx, w.st, tenure.Options{
		ID: w.ID, TTL: ttl, Trace: w.trace(),
		FlapLimit: -1, // terms are lost so often here that the member would back off
	})
	if err != nil {
		return errors.Join(err, w.st.Close())
	}
	return nil
}

func (w *worker) trace() *tenure.Trace {
	note := func(err error, format string, args ...any) {
		w.print(report{What: tenuretest.Note.String(), Text: fmt.Sprintf(format, args...)}.because(err))
	}
	return &tenure.Trace{
		SessionStarted: func(s tenure.SessionInfo) { note(nil, "session %s begins", s.ID) },
		SessionLost:    func(s tenure.SessionInfo, err error) { note(err, "session %s is lost", s.ID) },
		Elected:        func(t tenure.TermInfo) { w.say(tenuretest.Elected, t.Election, t.Token) },
		Ended: func(t tenure.TermInfo, cause error) {
			w.print(report{What: tenuretest.Ended.String(), Election: t.Election, Token: t.Token}.because(cause))
		},
		DuplicateWait: func(_, _ string, atMost time.Duration) { note(nil, "waits for an older start, for at most %v", atMost) },
	}
}

func (w *worker) say(kind tenuretest.Kind, election string, token tenure.Token) {
	w.print(report{What: kind.String(), Election: election, Token: token})
}

func (w *worker) problem(election string, err error, format string, args ...any) {
	w.print(report{What: problem, Election: election, Text: fmt.Sprintf(format, args...)}.because(err))
}

// breathe tells the campaign regularly up to which time it has all reports.
func (w *worker) breathe(ctx context.Context) {
	every := time.NewTicker(200 * time.Millisecond)
	defer every.Stop()
	for {
		select {
		case <-every.C:
			w.print(report{What: alive})
		case <-ctx.Done():
			return
		}
	}
}

// observe reports every event that a View shows of an election.
func (w *worker) observe(ctx context.Context, election string) {
	w.say(tenuretest.Observing, election, 0)
	for ev, err := range tenure.NewView(w.st, election).Observe(ctx) {
		if err != nil {
			if ctx.Err() == nil {
				w.problem(election, err, "the observer has ended")
			}
			return
		}
		r := report{What: tenuretest.ObservedNone.String(), Election: election, Token: ev.Leader.Token, Revision: ev.Revision}
		switch ev.Kind {
		case tenure.Elected:
			r.What, r.Text = tenuretest.ObservedLeader.String(), ev.Leader.Member
		case tenure.Gap:
			r.What = tenuretest.ObservedGap.String()
		}
		w.print(r)
	}
}
