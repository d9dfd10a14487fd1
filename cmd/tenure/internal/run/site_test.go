//go:build unix

package run

import (
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/listen"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/promtrace"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// fakeTerm is a term that the test ends.
type fakeTerm struct {
	tenure.Term
	held bool
}

func (t *fakeTerm) Held() bool { return t.held }

func (t *fakeTerm) Token() tenure.Token { return 7 }

func (t *fakeTerm) Until() time.Time { return time.Now() }

// The page asks the term itself, not the last report about it.
func TestTheLeadersPageIsTrueOnlyWhileTheTermIsHeld(t *testing.T) {
	t.Parallel()
	metrics, err := promtrace.New(prometheus.NewRegistry(), "a", promtrace.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s := &memberSite{election: "n", opts: tenure.Options{ID: "a"}, view: tenure.NewView(memstore.New(), "n"), metrics: metrics}
	if s.standing("n").Leads {
		t.Error("it leads before anything")
	}
	term := &fakeTerm{held: true}
	ends := s.works(term)
	if got := s.standing("n"); !got.Leads || got.Token != 7 || got.Leader != "a" {
		t.Errorf("it works: %+v", got)
	}
	if s.standing("other").Leads {
		t.Error("it leads another election")
	}
	term.held = false // without a report
	if s.standing("n").Leads {
		t.Error("it leads in a term that is lost")
	}
	term.held = true
	ends()
	if s.standing("n").Leads {
		t.Error("it leads after its work")
	}
}

// Close must close the port itself. Tests of commands cannot show this, because the end of a
// process closes all its ports.
func TestCloseOfAMemberClosesItsPort(t *testing.T) {
	t.Parallel()
	ports, err := testenv.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	open := func() bool {
		c, err := net.DialTimeout("tcp", address, time.Minute)
		return err == nil && c.Close() == nil
	}
	f := memberFlags{id: "a", ttl: time.Second, listen: listen.Flags{Address: address}}
	st, tell := memstore.New(), teller{election: "n", quiet: true}
	m, err := f.join(t.Context(), st, "mem:", tell, nil)
	if err != nil {
		t.Fatal(err)
	}
	if !open() {
		t.Error("the port of a member is closed")
	}
	if err := m.Close(); err != nil {
		t.Error(err)
	}
	if open() {
		t.Error("the port is open after Close")
	}
	if err := st.Close(); err != nil {
		t.Error(err)
	}
	if _, err := f.join(t.Context(), st, "mem:", tell, nil); !errors.Is(err, store.ErrClosed) {
		t.Errorf("over a store that is closed: %v", err)
	}
	if open() {
		t.Error("the port is open although the member could not join")
	}
}
