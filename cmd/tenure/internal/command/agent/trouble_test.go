//go:build unix

package agent

import (
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure/store/faultstore"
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

func TestRepeatedCallsHearOfAPrivateStoreOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		a.private = "no store is named"
		got := slices.Concat(a.request(hourly).troubleCodes(), a.request(hourly).troubleCodes(), a.request(tryLine).troubleCodes())
		if !slices.Equal(got, []string{"private"}) {
			w.Errorf("got %v", got)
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
