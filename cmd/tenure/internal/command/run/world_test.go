//go:build unix

package run

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// world is a store in memory with the election or group "n", and hosts that run "tenure run" in virtual time. Each step of a test returns
// when all have come to rest. The default TTL is 10 s, and the heartbeat 2 s.
type world struct {
	*testing.T
	st     *memstore.Store
	view   *tenure.View
	began  time.Time
	hosts  []*host
	events testenv.Output // of all processes except checks

	mu        sync.Mutex // also guards host.programs
	processes []*process
}

// simulate runs a test. It also fails if two commands work at once in one election, or if a run leaves something behind.
func simulate(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		w := &world{T: t, st: st, view: tenure.NewView(st, "n"), began: time.Now()}
		defer w.end()
		test(w)
	})
}

func (w *world) end() {
	for _, h := range slices.Backward(w.hosts) {
		h.cancel()
		synctest.Wait()
	}
	for _, h := range w.hosts {
		<-h.done
		w.equal(h.guards.Load(), 0)
		if w.Failed() {
			w.Logf("%s: %s\n%s", h.id, h.line, &h.log)
		}
	}
	if w.Failed() {
		w.Log(&w.events)
	}
	w.equal(w.keys("members/", "leaders/"), "[]")
	w.check(w.st.Close())
}

func (w *world) now() time.Duration { return time.Since(w.began) }

func (w *world) pass(d time.Duration) {
	time.Sleep(d) // virtual time
	synctest.Wait()
}

func (w *world) check(err error) {
	w.Helper()
	testenv.Check(w, err)
	synctest.Wait()
}

// equal compares two values as text.
func (w *world) equal(got, want any) {
	w.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.Errorf("at %v: got %v, want %v", w.now(), got, want)
	}
}

func (w *world) contains(text string, parts ...string) {
	w.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			w.Errorf("at %v: no %q in %q", w.now(), part, text)
		}
	}
}

// saw expects these events of processes, with none between them.
func (w *world) saw(events ...string) {
	w.Helper()
	w.contains(w.events.String()+"\n", "\n"+strings.Join(events, "\n")+"\n")
}

func (w *world) find(match func(*process) bool) []*process {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.processes), func(p *process) bool { return !match(p) })
}

// working expects the sorted hosts of all CMDs that run now.
func (w *world) working(want ...string) {
	w.Helper()
	var ids []string
	for _, p := range w.find((*process).works) {
		ids = append(ids, p.h.id)
	}
	slices.Sort(ids)
	w.equal(ids, want)
}

func (w *world) keys(prefixes ...string) (keys []string) {
	l, err := w.st.List(w.Context(), store.Query{Prefixes: prefixes})
	w.check(err)
	for _, e := range l.Entries {
		keys = append(keys, e.Key)
	}
	return keys
}

// history returns the members of all terms, and the causes of their ends.
func (w *world) history() (members []string, causes string) {
	w.pass(3 * time.Second) // members write it with a delay
	terms, err := w.view.History(w.Context())
	w.check(err)
	var all []string
	for _, t := range terms {
		members, all = append(members, t.Member), append(all, t.Cause)
	}
	return members, strings.Join(all, "\n")
}

func (w *world) terms(want ...string) {
	w.Helper()
	members, _ := w.history()
	w.equal(members, want)
}

func (w *world) recorded(cause string) {
	w.Helper()
	_, causes := w.history()
	w.contains(causes, cause)
}

func (w *world) token() tenure.Token {
	leader, _, err := w.view.Read(w.Context())
	w.check(err)
	return leader.Token
}

var byOps = tenure.Reason{By: "ops"}

func (w *world) pause()            { w.check(w.view.Pause(w.Context(), byOps)) }
func (w *world) unpause()          { w.check(w.view.Unpause(w.Context())) }
func (w *world) depose()           { w.check(w.view.Depose(w.Context(), w.token(), byOps)) }
func (w *world) drain(id string)   { w.check(tenure.Drain(w.Context(), w.st, id, byOps)) }
func (w *world) undrain(id string) { w.check(tenure.Undrain(w.Context(), w.st, id)) }

func (w *world) transfer(to string) {
	_, err := w.view.Transfer(w.Context(), w.token(), to, byOps)
	w.check(err)
}

// refuses expects each line of flags to end with its message, before it uses the store.
func refuses(t *testing.T, lines map[string]string) {
	simulate(t, func(w *world) {
		for line, says := range lines {
			h := w.start("a", line).ends(cli.ExitRunFailed, 0).says(says).never("uses the store")
			w.equal(h.st.Calls().Total(), 0)
		}
	})
}
