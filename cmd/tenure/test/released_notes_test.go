//go:build unix

package test

import (
	"context"
	"regexp"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// The elections of a data set whose first leader did not stop in time after a transfer. A note at the end of the term's cause says so.
const (
	dataOverran = "overran" // its work took longer than DrainTimeout to stop
	dataIgnored = "ignored" // it was deposed before its work had stopped
)

var dataNotes = map[string]*regexp.Regexp{
	dataOverran: regexp.MustCompile(`^tenure: transferred to next.* \(its work took \S+ to stop\)$`),
	dataIgnored: regexp.MustCompile(`^tenure: transferred to next.* \(before its work had stopped: tenure: deposed.*stuck\)$`),
}

func (w *world) fillWithNotes() {
	w.t.Helper()
	st := w.openStore(w.store)
	w.transferSlowly(st, dataOverran, func() {
		time.Sleep(1500 * time.Millisecond) // the history ignores a stop that takes less than a second
	})
	w.transferSlowly(st, dataIgnored, func() {
		testenv.Check(w.t, tenure.NewView(st, dataIgnored).Depose(w.t.Context(), 0, tenure.Reason{By: "operations", Why: "stuck"}))
		w.awaitNote(st, dataIgnored)
	})
	w.expectOldNotes()
}

// transferSlowly transfers an election from a leader whose work returns only after meanwhile has. Then both members leave.
func (w *world) transferSlowly(st store.Store, election string, meanwhile func()) {
	w.t.Helper()
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel()
	lead := func(id string, work func(context.Context)) {
		m, err := tenure.Join(ctx, st, tenure.Options{ID: id, TTL: time.Hour, History: true})
		testenv.Check(w.t, err)
		wg.Go(func() {
			defer func() { _ = m.Close() }() // awaitNote checks what it has written
			_ = m.Lead(ctx, election, func(ctx context.Context, _ tenure.Term) error {
				work(ctx)
				return nil
			}, tenure.LeadOptions{DrainTimeout: 100 * time.Millisecond})
		})
	}
	stopping, release := make(chan struct{}), make(chan struct{})
	stop := sync.OnceFunc(func() { close(stopping) })
	lead("slow", func(term context.Context) {
		<-term.Done()
		stop()
		select {
		case <-release:
		case <-ctx.Done():
		}
	})
	w.awaitHistory(st, election, 1)
	lead("next", func(term context.Context) { <-term.Done() })
	w.awaitCandidate("next")
	wg.Go(func() { _, _ = tenure.NewView(st, election).Transfer(ctx, 0, "next", tenure.Reason{}) }) // a depose makes it fail
	<-stopping
	meanwhile()
	close(release)
	w.awaitNote(st, election)
	w.awaitHistory(st, election, 2)
	testenv.Check(w.t, tenure.NewView(st, election).Pause(ctx, tenure.Reason{})) // so that no third term begins while they leave
}

func (w *world) awaitNote(st store.Store, election string) {
	w.t.Helper()
	testenv.Eventually(w.t, "the note in the history of "+election, func() bool {
		all, err := tenure.NewView(st, election).History(w.t.Context())
		return err == nil && len(all) > 0 && dataNotes[election].MatchString(all[0].Cause)
	})
}

// expectOldNotes checks that the notes are there, and that a reader still sees a hand-over in those terms.
func (w *world) expectOldNotes() {
	w.t.Helper()
	for election, want := range dataNotes {
		all := w.history(election)
		if len(all) != 2 || !want.MatchString(all[0].Cause) || history.EndingOf(all[0].Cause) != history.HandedOver {
			w.t.Errorf("%s has the terms %+v; want two, the first handed over with a cause like %s", election, all, want)
		}
	}
}
