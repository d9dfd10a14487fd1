//go:build unix

package agent

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

// troubleCodes returns the codes of the trouble lines that have come.
func (p *peer) troubleCodes() (codes []string) {
	for len(p.events) > 0 {
		if e := <-p.events; e.Ev == "trouble" {
			codes = append(codes, e.Code)
		}
	}
	return codes
}

func TestAClientHearsOfAnOutageOnceAMinute(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		p := a.join("p")
		heal := a.faults.Inject(faultstore.Fault{Kind: faultstore.Partition})
		time.Sleep(100 * time.Second) // virtual
		heal()
		time.Sleep(3 * ttl) // virtual
		if got := p.troubleCodes(); !slices.Equal(got, []string{"unreachable", "unreachable", "back"}) {
			w.Errorf("got %v", got)
		}
	})
}

func TestAClientHearsOfAStallThatOnlyJustEndsItsSession(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		a.leader("leader")
		p := a.join("p")
		time.Sleep(ttl + ttl/100) // virtual; just after a heartbeat
		heal := a.faults.Inject(faultstore.Fault{Kind: faultstore.Partition, Ops: faultstore.OpRenew})
		time.Sleep(ttl) // virtual
		heal()
		time.Sleep(ttl) // virtual
		if got := p.troubleCodes(); !slices.Equal(got, []string{"unreachable", "back"}) {
			w.Errorf("got %v", got)
		}
	})
}

func TestWaitingJobHearsOfARestoredPauseOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		server, a := regstore.NewMemory(), w.unopened(defaultMaxClients)
		testenv.Check(w, a.faults.Close())
		a.faults = faultstore.New(regstore.New(server, regstore.Options{Name: "memory"}))
		a.st = a.faults
		close(a.opened)
		testenv.Check(w, tenure.NewView(a.st, "e").Pause(w.Context(), tenure.Reason{}))
		p := a.request(hourly)
		time.Sleep(ttl) // virtual

		_, version, err := server.Load(w.Context(), regstore.Book)
		testenv.Check(w, err)
		_, err = server.Swap(w.Context(), regstore.Book, version, nil)
		testenv.Check(w, err)
		time.Sleep(5 * ttl) // virtual
		if status, err := tenure.NewView(a.st, "e").Status(w.Context()); err != nil || status.Paused == nil {
			w.Fatalf("the pause was not restored: %+v, %v", status, err)
		}
		warnings := 0
		for quiet := false; !quiet; {
			select {
			case e := <-p.events:
				warnings += strings.Count(e.Message, "has restored it")
			case <-time.After(time.Second):
				quiet = true
			}
		}
		if warnings != 1 {
			w.Errorf("%d warnings", warnings)
		}
	})
}

func TestAHastyClientIsSlowedDownAndTold(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		p, terms, told := a.join("p"), 0, 0
		began := time.Now()
		for terms < 13 {
			switch e := <-p.events; {
			case e.Ev == "elected":
				p.token, terms = *e.Token, terms+1
				p.done()
			case e.Code == "hasty":
				told++
			}
		}
		if took := time.Since(began); took < 10*time.Second || told != 1 {
			w.Fatalf("%d terms in %v, and %d reports", terms, took, told)
		}
		if got := w.candidates(); !slices.Equal(got, []string{"p"}) {
			w.Errorf("the candidates during the pause are %v", got)
		}
		began = time.Now()
		a.leader("other")
		if waited := time.Since(began); waited > 0 {
			w.Errorf("the pause has kept the seat for %v", waited)
		}
	})
}
