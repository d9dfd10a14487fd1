//go:build unix

package run

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/store"
)

// fakePod stands for the API server.
type fakePod struct {
	label, cleared, broken atomic.Bool // cleared: the other pods have lost the label
	err                    atomic.Pointer[error]
}

func (p *fakePod) attach(h *host) { h.pod = p }

func (p *fakePod) Clear(context.Context) error { return p.setLabel(false) }

func (p *fakePod) Move(_ context.Context, serves bool, held func() bool) error {
	p.cleared.Store(held())
	if !serves {
		return nil
	}
	return p.setLabel(true)
}

func (p *fakePod) setLabel(to bool) error {
	if err := p.err.Load(); err != nil {
		return *err
	}
	p.label.Store(to)
	return nil
}

func (p *fakePod) Stopped(context.Context) (string, error) {
	if p.broken.Load() {
		return "proxy", nil
	}
	return "", nil
}

func TestAPodHasTheLabelOnlyWhileItServes(t *testing.T) {
	simulate(t, func(w *world) {
		var pod fakePod
		pod.label.Store(true) // from a crash
		a := w.start("a", "--check-cmd down -- orderly", pod.attach)
		w.equal(pod.cleared.Load() && !pod.label.Load(), true)
		a.set("down", "up")
		w.pass(time.Second)
		w.equal(pod.label.Swap(false), true)
		w.pass(5 * time.Second)
		w.equal(pod.label.Load(), true)
		a.term()
		w.equal(pod.label.Load(), false)
		w.working("a")
	})
}

func TestOnlyALastingFailureOfTheLabelEndsReadiness(t *testing.T) {
	simulate(t, func(w *world) {
		var pod fakePod
		pod.err.Store(&store.ErrUnavailable)
		a := w.start("a", "", pod.attach)
		answers := func(err *error) *host {
			pod.err.Store(err)
			w.pass(10 * time.Second)
			return a
		}
		answers(&store.ErrUnavailable).notReady("--pod-label")
		answers(nil).ready().saysTimes(1, "--pod-label works again")
		answers(&store.ErrUnavailable).ready().saysTimes(1, "trying again")
		answers(&store.ErrDenied).notReady("denied").term().exits(143).says("this pod may keep its label")
	})
}

func TestAStoppedContainerDelaysTheTrialOfALonePod(t *testing.T) {
	simulate(t, func(w *world) {
		var pod fakePod
		pod.broken.Store(true)
		a := w.pod("a", "", pod.attach).notReady("is on trial, and waits for the container proxy")
		pod.broken.Store(false)
		w.pass(8 * time.Second)
		a.says("13s INFO ready")
	})
}

func TestAStoppedContainerEndsATrialIfAnotherReleaseCanWork(t *testing.T) {
	simulate(t, func(w *world) {
		var pod fakePod
		w.pod("a", "", pod.attach)
		pod.broken.Store(true) // which means nothing to a proved release
		b := w.pod("b", "--check-start 1h", pod.attach).notReady("must lead first, and waits for the container proxy")
		pod.broken.Store(false)
		w.pass(5 * time.Second)
		w.pause()
		pod.broken.Store(true)
		w.pass(5 * time.Second)
		w.working("b")
		w.unpause()
		b.ends(143, 27*time.Second)
		w.recorded("command failed: the container proxy does not run")
		w.working("a")
	})
}

func TestAStoppedContainerEndsATrialHoweverItBegan(t *testing.T) {
	simulate(t, func(w *world) {
		var pod fakePod
		old := w.start("old", "")
		b := w.pod("b", "--check-start 1h", pod.attach)
		pod.broken.Store(true)
		b.exits(143)
		w.pod("a", "").ready()
		old.term()
		c := w.pod("c", "", pod.attach)
		w.transfer("c")
		c.exits(143)
	})
}
