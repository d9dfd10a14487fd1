//go:build unix

package managerlead

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/kubestore"
)

var apiServer = testenv.Shared(kubetest.Start)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m, 12)) }

func config(t *testing.T) *rest.Config {
	t.Helper()
	cluster := apiServer(t)
	return &rest.Config{Host: cluster.URL, BearerToken: kubetest.Admin, CAFile: cluster.CA}
}

// maker makes a manager.
type maker func(*rest.Config, manager.Options) (manager.Manager, error)

func byTenure(conf *rest.Config, o manager.Options) (manager.Manager, error) { return New(conf, o) }

// program is one operator. Its replicas write to one history.
type program struct {
	*testing.T
	id string
	// slow, if not nil, keeps all runnables from returning until it is closed.
	slow chan struct{}

	mu      sync.Mutex
	history []string
	working int
}

// write records an event. At most one replica may work.
func (p *program) write(change int, format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.history = append(p.history, fmt.Sprintf(format, args...))
	if p.working += change; p.working > 1 {
		p.Errorf("two replicas work: %q", p.history)
	}
}

func (p *program) expect(want ...string) {
	p.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Equal(p.history, want) {
		p.Errorf("history:\n%s\nwant:\n%s", strings.Join(p.history, "\n"), strings.Join(want, "\n"))
	}
}

// replica runs one manager.
type replica struct {
	manager.Manager
	health  string
	standby chan struct{} // closed when the runnable that needs no leadership runs
	working chan struct{} // closed when the other one runs
	told    chan struct{} // closed when the context of that one has ended
	stop    context.CancelFunc
	ended   chan error
}

// always is a runnable that needs no leadership.
type always struct{ manager.RunnableFunc }

func (always) NeedLeaderElection() bool { return false }

func (p *program) replica(construct maker, name string) *replica {
	p.Helper()
	r := &replica{
		health:  testenv.Addresses(p, 1)[0],
		standby: make(chan struct{}), working: make(chan struct{}), told: make(chan struct{}), ended: make(chan error, 1),
	}
	slow := p.slow
	linger := func() {
		if slow != nil {
			<-slow
		}
	}
	var err error
	r.Manager, err = construct(config(p.T), manager.Options{
		LeaderElection: true, LeaderElectionNamespace: "default", LeaderElectionID: p.id,
		LeaderElectionReleaseOnCancel: true,
		HealthProbeBindAddress:        r.health,
		Logger:                        logr.Discard(),
		Metrics:                       server.Options{BindAddress: "0"}, // only one manager could use the port
	})
	if err != nil {
		p.Fatal(err)
	}
	if e, ok := r.Manager.(*elected); ok {
		e.seat.member.NeverExit = true // all replicas share this process
	}
	if err := errors.Join(
		r.AddHealthzCheck("ping", healthz.Ping),
		r.Add(always{func(ctx context.Context) error {
			close(r.standby)
			<-ctx.Done()
			linger()
			return nil
		}}),
		r.Add(manager.RunnableFunc(func(ctx context.Context) error {
			p.write(1, "%s works", name)
			close(r.working)
			<-ctx.Done()
			close(r.told)
			linger()
			time.Sleep(50 * time.Millisecond) // enough time for a successor that would lead too early
			p.write(-1, "%s stops", name)
			return nil
		})),
	); err != nil {
		p.Fatal(err)
	}
	ctx, cancel := context.WithCancel(p.Context())
	r.stop = cancel
	go func() { r.ended <- r.Start(ctx) }()
	return r
}

// end stops a replica, as a signal does.
func (p *program) end(r *replica) {
	p.Helper()
	r.stop()
	if err := <-r.ended; err != nil {
		p.Errorf("Start returned %v", err)
	}
}

func isOpen(c <-chan struct{}) bool {
	select {
	case <-c:
		return false
	default:
		return true
	}
}

// Everything that the documentation of controller-runtime says of standby replicas holds with both.
func TestAManagerBehavesAsBefore(t *testing.T) {
	t.Parallel()
	for name, construct := range map[string]maker{"controller-runtime": manager.New, "managerlead": byTenure} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &program{T: t, id: "as-before-" + name}
			a := p.replica(construct, "a")
			<-a.working
			<-a.Elected()
			b := p.replica(construct, "b")
			<-b.standby
			for _, r := range []*replica{a, b} {
				answer, err := http.Get("http://" + r.health + "/healthz")
				if err != nil {
					t.Fatal(err)
				}
				if err := answer.Body.Close(); err != nil || answer.StatusCode != http.StatusOK {
					t.Errorf("health: %s, %v", answer.Status, err)
				}
			}
			if !isOpen(b.working) || !isOpen(b.Elected()) {
				t.Error("b leads, too")
			}
			p.end(a)
			<-b.working
			<-b.Elected()
			c := p.replica(construct, "c")
			<-c.standby
			p.end(c) // it has never led
			p.end(b)
			p.expect("a works", "a stops", "b works", "b stops")
		})
	}
}

// Replicas of the release before use controller-runtime's own election.
func TestRollingUpdateAndBack(t *testing.T) {
	t.Parallel()
	p := &program{T: t, id: "rolling"}
	old := func(name string) *replica { return p.replica(manager.New, name) }
	now := func(name string) *replica { return p.replica(byTenure, name) }
	a, b := old("old a"), old("old b")
	var first, second *replica
	select { // either may be the first
	case <-a.working:
		first, second = a, b
	case <-b.working:
		first, second = b, a
	}
	c := now("new c")
	<-c.standby
	p.end(second)
	d := now("new d")
	<-d.standby
	p.end(first)
	next, last := c, d
	select {
	case <-c.working:
	case <-d.working:
		next, last = d, c
	}
	p.end(next)
	<-last.working
	e := old("old e") // back
	<-e.standby
	p.end(last)
	<-e.working
	p.end(e)
	t.Logf("history: %s", strings.Join(p.history, ", "))
	if len(p.history) != 8 {
		t.Error("there should be four terms")
	}
}

// An operator moves the leadership. The replica stops its work, hands over and exits.
func TestTransfer(t *testing.T) {
	t.Parallel()
	p := &program{T: t, id: "transfer"}
	a := p.replica(byTenure, "a")
	<-a.working
	b := p.replica(byTenure, "b")
	st := p.store()
	view := tenure.NewView(st, p.id)
	for {
		_, err := view.Transfer(t.Context(), 0, b.Manager.(*elected).seat.member.ID, tenure.Reason{By: "test"})
		if err == nil {
			break
		}
		if !errors.Is(err, tenure.ErrNotCandidate) {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Millisecond) // until b is in line
	}
	if err := <-a.ended; err == nil || !strings.Contains(err.Error(), "leader election lost: tenure: transferred") {
		t.Errorf("Start returned %v", err)
	}
	<-b.working
	p.end(b)
	p.expect("a works", "a stops", "b works", "b stops")
}

func (p *program) store() *kubestore.Store {
	p.Helper()
	st, err := kubestore.Open(p.Context(), config(p.T), kubestore.Options{Name: p.id + "-tenure"})
	if err != nil {
		p.Fatal(err)
	}
	p.Cleanup(func() {
		if err := st.Close(); err != nil {
			p.Error(err)
		}
	})
	return st
}

// After a loss, Start returns at once, and the process must exit. Here it lives on, so its work is late.
func TestALossEndsStart(t *testing.T) {
	t.Parallel()
	p := &program{T: t, id: "loss"}
	a := p.replica(byTenure, "a")
	<-a.working
	st := p.store()
	id := a.Manager.(*elected).seat.member.ID
	l, err := st.List(t.Context(), store.Keys("members/"+id))
	if err != nil {
		t.Fatal(err)
	}
	if err := st.Revoke(t.Context(), l.Entries[0].Lease); err != nil {
		t.Fatal(err)
	}
	if err := <-a.ended; !errors.Is(err, tenure.ErrLost) || !strings.Contains(err.Error(), "leader election lost") {
		t.Errorf("Start returned %v", err)
	}
}

func TestThePodIsLabeled(t *testing.T) {
	t.Parallel()
	p := &program{T: t, id: "labeled"}
	ask := func(method, path, body string) string {
		t.Helper()
		answer, err := apiServer(t).Do(t.Context(), method, "/api/v1/namespaces/default"+path, body)
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}
	pod := "pod-" + strings.ToLower(rand.Text())
	_, _ = apiServer(t).Do(t.Context(), http.MethodPost, "/api/v1/namespaces/default/serviceaccounts", `{"metadata": {"name": "default"}}`) // it may exist
	ask(http.MethodPost, "/pods", `{"metadata": {"name": "`+pod+`"}, "spec": {"containers": [{"name": "c", "image": "i"}]}}`)
	labeled := func() bool {
		return strings.Contains(ask(http.MethodGet, "/pods?labelSelector=operator/leader%3Dyes", ""), pod)
	}
	a := p.replica(func(conf *rest.Config, o manager.Options) (manager.Manager, error) {
		return New(conf, o, WithPodLabel(kubestore.PodLabel{Pod: pod, Key: "operator/leader", Value: "yes"}))
	}, "a")
	<-a.working
	if !labeled() {
		t.Error("it leads without the label")
	}
	p.end(a)
	if labeled() {
		t.Error("it has the label, and does not lead")
	}
}

func TestNewRefusesWrongOptions(t *testing.T) {
	t.Parallel()
	for says, o := range map[string]manager.Options{
		"no LeaderElectionNamespace":                 {LeaderElectionID: "x"},
		"no LeaderElectionID":                        {LeaderElectionNamespace: "x"},
		"LeaderElectionResourceLockInterface is set": {LeaderElectionNamespace: "x", LeaderElectionID: "x", LeaderElectionResourceLockInterface: &seat{}},
		"LeaderElectionResourceLock is":              {LeaderElectionNamespace: "x", LeaderElectionID: "x", LeaderElectionResourceLock: "configmaps"},
		"LeaderElectionNamespace \"A b\"":            {LeaderElectionNamespace: "A b", LeaderElectionID: "x"},
		"LeaderElectionID \"Big\"":                   {LeaderElectionNamespace: "x", LeaderElectionID: "Big"},
		"193 characters":                             {LeaderElectionNamespace: "x", LeaderElectionID: strings.Repeat("x", 194)},
		"LeaderElectionLabels":                       {LeaderElectionNamespace: "x", LeaderElectionID: "x", LeaderElectionLabels: map[string]string{"a b": "c"}},
		"RenewDeadline 10s":                          {LeaderElectionNamespace: "x", LeaderElectionID: "x", LeaseDuration: new(5 * time.Second)},
		"RetryPeriod is -1s":                         {LeaderElectionNamespace: "x", LeaderElectionID: "x", RetryPeriod: new(-time.Second)},
		"LeaseDuration is the TTL":                   {LeaderElectionNamespace: "x", LeaderElectionID: "x", LeaseDuration: new(2 * time.Hour)},
	} {
		o.LeaderElection = true
		if _, err := New(&rest.Config{}, o); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want an error that says %q", err, says)
		}
	}
}
