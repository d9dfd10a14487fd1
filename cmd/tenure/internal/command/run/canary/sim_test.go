package canary

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
)

// The simulation has a Deployment's controller, an election and the rules. It runs in ticks. Reads and writes of the members
// interleave at random, and replies get lost. The name of a release says how its work behaves.
const (
	good  = "good"
	exits = "exits" // in its second tick
	hangs = "hangs" // until its check gives up

	trialTicks = 10
	hangTicks  = 15
	settle     = 400 // ticks in which every rollout ends or stalls
)

type pod struct {
	Member
	ready     bool
	enrolled  int
	nominated bool   // and not elected since
	pending   *write // decided, and not yet at the store
}

// write is a step, with the state that it requires.
type write struct {
	Step
	revision, token, enrolled int
}

type sim struct {
	rand *rand.Rand
	rule func(*Member, State, bool) Step

	replicas, surge int
	wanted          string
	pods            []*pod
	clock           int // for names, places in line and tokens

	record   Record
	revision int
	paused   bool
	leader   *pod
	token    int
	worked   int  // ticks of the present term
	order    *pod // the nominee of a transfer

	lasted     map[string]bool
	terms      int
	transfers  map[string]int
	violations []string
}

func newSim(seed uint64, rule func(*Member, State, bool) Step) *sim {
	r := rand.New(rand.NewPCG(seed, 0))
	s := &sim{rand: r, rule: rule, replicas: 1 + r.IntN(4), lasted: map[string]bool{}, transfers: map[string]int{}}
	s.surge = 1 + r.IntN(s.replicas)
	return s
}

func (s *sim) next() int {
	s.clock++
	return s.clock
}

func (s *sim) check(ok bool, format string, args ...any) {
	if !ok {
		s.violations = append(s.violations, fmt.Sprintf(format, args...))
	}
}

func (s *sim) count(f func(*pod) bool) int {
	return len(slices.DeleteFunc(slices.Clone(s.pods), func(p *pod) bool { return !f(p) }))
}

func (s *sim) isNew(p *pod) bool { return p.Release == s.wanted }

func (s *sim) done() bool {
	return len(s.pods) == s.replicas && s.count(func(p *pod) bool { return s.isNew(p) && p.ready }) == s.replicas
}

// control takes one step of a rolling update with maxUnavailable: 0.
func (s *sim) control() {
	ready := s.count(func(p *pod) bool { return p.ready })
	if s.count(s.isNew) < s.replicas && len(s.pods) < s.replicas+s.surge {
		s.add(s.wanted)
		return
	}
	for _, i := range s.rand.Perm(len(s.pods)) {
		if p := s.pods[i]; !s.isNew(p) && (ready > s.replicas || !p.ready && ready >= s.replicas) {
			s.remove(p)
			return
		}
	}
}

func (s *sim) add(release string) {
	s.pods = append(s.pods, &pod{ID: fmt.Sprint("pod-", s.next()), Release: release, enrolled: s.next()})
}

// evict deletes a pod, which its ReplicaSet replaces.
func (s *sim) evict(p *pod) {
	s.remove(p)
	s.add(p.Release)
}

// remove stops a pod in order.
func (s *sim) remove(p *pod) {
	s.pods = slices.DeleteFunc(s.pods, func(q *pod) bool { return q == p })
	if s.leader == p {
		s.endTerm(true)
		s.elect()
	}
	if p.nominated {
		s.transfers[p.Release]-- // its work never begins
	}
	if !p.ready {
		p.Leaves()
		s.read(p)
		s.commit(p)
	}
}

// restart replaces the process of a pod.
func (s *sim) restart(p *pod) {
	if s.leader == p {
		s.endTerm(false)
	}
	if s.order == p {
		s.order = &pod{} // its session is gone
	}
	*p = pod{ID: p.ID, Release: p.Release, enrolled: s.next()}
	s.read(p) // before its campaign
}

func (s *sim) endTerm(cutShort bool) {
	s.leader.Ended(cutShort)
	s.leader.enrolled = s.next()
	s.leader, s.token = nil, 0
}

func (s *sim) elect() {
	priority := func(p *pod) int {
		if p.ready {
			return 0
		}
		return Priority(0)
	}
	nominee := s.order
	s.order = nil
	if s.paused || len(s.pods) == 0 {
		return
	}
	if !slices.Contains(s.pods, nominee) {
		nominee = slices.MinFunc(s.pods, func(a, b *pod) int { return (priority(b)-priority(a))<<20 + a.enrolled - b.enrolled })
	}
	s.leader, s.token, s.worked = nominee, s.next(), 0
	nominee.nominated = false
	s.terms++
}

func (s *sim) work() {
	if s.leader != nil {
		s.worked++
		switch p := s.leader; {
		case s.order != nil && s.rand.IntN(3) == 0:
			s.endTerm(false)
		case strings.HasPrefix(p.Release, good):
			s.lasted[p.Release] = s.lasted[p.Release] || s.worked >= trialTicks
		case strings.HasPrefix(p.Release, exits) && s.worked > 1, s.worked > hangTicks:
			s.restart(p)
		}
	}
	if s.leader == nil {
		s.elect()
	}
}

func (s *sim) read(p *pod) {
	state := State{Record: s.record, HandingOver: s.order != nil, Paused: s.paused, Eligible: p != s.leader && slices.Contains(s.pods, p)}
	for _, q := range s.pods {
		switch {
		case q == s.leader:
			state.Leader = Candidate{Member: q.ID, Release: q.Release, Ready: q.ready}
		case q != p:
			state.Others = append(state.Others, Candidate{Member: q.ID, Release: q.Release, Ready: q.ready})
		}
	}
	step := s.rule(&p.Member, state, p == s.leader && strings.HasPrefix(p.Release, good) && s.worked >= trialTicks)
	p.ready, p.pending = step.Phase == Ready, nil
	s.check(!p.ready || s.lasted[p.Release], "R1: %s is ready, but %s has not lasted", p.ID, p.Release)
	if step.Write != nil {
		p.pending = &write{step, s.revision, s.token, p.enrolled}
	}
}

func (s *sim) commit(p *pod) {
	w := p.pending
	p.pending = nil
	if w == nil || w.revision != s.revision || w.token != s.token || w.Transfer && (s.paused || s.order != nil || w.enrolled != p.enrolled) {
		return
	}
	s.record, s.revision = *w.Write, s.revision+1
	if w.Transfer {
		s.order, p.nominated = p, true
		s.transfers[p.Release]++
	}
}

func (s *sim) tick() {
	if s.rand.IntN(2) == 0 {
		s.control()
	}
	s.work()
	for _, i := range s.rand.Perm(len(s.pods)) {
		switch p, dice := s.pods[i], s.rand.IntN(10); {
		case p.ready || dice < 3:
		case p.pending == nil || dice == 3: // or its request is lost
			s.read(p)
		default:
			s.commit(p)
		}
	}
}

// expect lets the pods settle after an event, and checks the number of new terms.
func (s *sim) expect(event string, terms int, finishes bool) {
	before := s.terms
	for range settle {
		s.tick()
	}
	s.check(s.terms-before == terms, "R3: %s took %d terms, want %d", event, s.terms-before, terms)
	s.check(s.done() == finishes, "%s: finished is %v", event, s.done())
	s.check(s.leader != nil && strings.HasPrefix(s.leader.Release, good), "%s: no good release works", event)
}

func (s *sim) standby() *pod {
	for _, i := range s.rand.Perm(len(s.pods)) {
		if s.pods[i] != s.leader {
			return s.pods[i]
		}
	}
	return nil
}

// tried returns the pod that had the last trial of the wanted release, or nil.
func (s *sim) tried() *pod {
	for _, p := range s.pods {
		if p.ID == s.record.TryOf(s.wanted).Member {
			return p
		}
	}
	return nil
}

// disturbStandbys deletes and restarts standbys. That changes no leader, unless the pod of a failed trial is deleted.
func (s *sim) disturbStandbys(finishes bool) {
	if p := s.standby(); p != nil && p != s.tried() {
		s.evict(p)
		s.expect("a deleted standby", 0, finishes)
	}
	if p := s.standby(); p != nil {
		s.restart(p)
		s.expect("a restart", 0, finishes)
	}
}

// ordinaryDays goes through the events of a Deployment, one at a time.
func (s *sim) ordinaryDays() {
	s.wanted = good + "1"
	s.expect("the cold start", 1, true)
	for _, broken := range []string{exits, hangs} {
		s.wanted = broken
		s.expect("a release that "+broken, 2, false)
		s.disturbStandbys(false)
		for _, terms := range []int{2, 0} {
			if p := s.tried(); p != nil && broken == exits {
				s.evict(p)
				s.expect("deleting the pod of a failed trial", terms, false)
			}
		}
		s.wanted = good + "1"
		s.expect("undoing a stalled rollout", 0, true)
	}

	s.wanted, s.paused = good+"2", true
	s.expect("a rollout in a pause", 0, false)
	s.paused = false
	s.expect("a good rollout", 1, true)
	s.disturbStandbys(true)
	s.replicas++
	s.expect("a scale-up", 0, true)
	s.wanted = good + "1"
	s.expect("undoing a finished rollout", 1, true)

	s.record, s.revision = Record{}, s.revision+1
	s.replicas++
	s.expect("a scale-up after the store has lost the record", 0, true)

	s.wanted = good + "3"
	s.until(func() bool { return s.record.Proved == s.wanted })
	if i := slices.IndexFunc(s.pods, func(p *pod) bool { return !s.isNew(p) }); i >= 0 {
		s.restart(s.pods[i])
	}
	s.expect("the restart of an old pod after the proof", 0, true)

	s.wanted = good + "5"
	s.until(func() bool { return s.record.Proved == s.wanted })
	if s.surge == 1 { // as with minReadySeconds, no other pod is replaced before the crash
		s.restart(s.leader)
		s.expect("a crash soon after the proof", 1, false)
	}
	s.wanted = good + "3"
	s.until(s.done)

	s.wanted = good + "4"
	s.until(func() bool { return s.leader != nil && s.isNew(s.leader) })
	s.evict(s.leader)
	s.expect("an eviction during the trial", 1, true)

	s.wanted = good + "6"
	for range 3 {
		s.until(func() bool { return slices.Contains(s.pods, s.order) })
		if s.order != nil {
			s.evict(s.order)
		}
	}
	s.expect("evictions before the trial", 2, true)

	s.wanted = good + "7"
	s.until(func() bool { return s.leader != nil && s.isNew(s.leader) })
	s.endTerm(true)
	s.expect("a lost lease during the trial", 2, true)
}

func (s *sim) until(done func() bool) {
	for i := 0; i < settle && !done(); i++ {
		s.tick()
	}
}

// badDays mixes releases and faults at random.
func (s *sim) badDays() {
	s.wanted = good
	s.expect("the cold start", 1, true)
	releases := []string{good + "1", good + "2", exits + "1", exits + "2", hangs + "1", hangs + "2"}
	for range 1000 {
		s.tick()
		switch p := s.pods[s.rand.IntN(len(s.pods))]; s.rand.IntN(100) {
		case 0, 1:
			s.wanted = releases[s.rand.IntN(len(releases))]
		case 2:
			s.restart(p)
		case 3:
			s.evict(p)
		case 4:
			s.paused = s.rand.IntN(4) == 0
		case 5:
			if s.leader != nil {
				s.endTerm(true) // an outage of the store
			}
		}
	}
	for _, release := range releases[2:] {
		s.check(s.transfers[release] <= 2, "R2: %s has taken the seat %d times", release, s.transfers[release])
	}
}

func TestRollouts(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	seeds.Each(t, seeds.Count(round.Size(50, 500)), func(t *testing.T, seed uint64) {
		for _, days := range []func(*sim){(*sim).ordinaryDays, (*sim).badDays} {
			s := newSim(seed, (*Member).Next)
			days(s)
			if len(s.violations) > 0 {
				t.Fatalf("%d replicas, surge %d: %s", s.replicas, s.surge, s.violations[0])
			}
		}
	})
}

// Each control hides one fact from the rules.
func TestTheSimulationNoticesBrokenRules(t *testing.T) {
	t.Parallel()
	for name, hide := range map[string]func(*Member, *State){
		"no record of trials":        func(_ *Member, s *State) { s.Record.Tried = nil },
		"every leader is ready":      func(_ *Member, s *State) { s.Leader.Ready = true },
		"no leader is ready":         func(_ *Member, s *State) { s.Leader.Ready = false },
		"no former members":          func(_ *Member, s *State) { s.Record.FormerMembers = nil },
		"no prover":                  func(_ *Member, s *State) { s.Record.ProvedOn = "" },
		"every trial begins":         func(m *Member, _ *State) { m.asks = false },
		"no pod is a replacement":    func(m *Member, _ *State) { m.witness = true },
		"every pod is a replacement": func(m *Member, _ *State) { m.witness = false },
		"no trial is cut short":      func(m *Member, _ *State) { m.cutShort = false },
		"trials repeat for ever": func(_ *Member, s *State) {
			s.Record.Tried = slices.Clone(s.Record.Tried)
			for i := range s.Record.Tried {
				s.Record.Tried[i].Second = false
			}
		},
		"the leader hides a release": func(_ *Member, s *State) { s.Leader.Release = "" },
	} {
		noticed := false
		for seed := uint64(1); seed <= 50 && !noticed; seed++ {
			for _, days := range []func(*sim){(*sim).ordinaryDays, (*sim).badDays} {
				s := newSim(seed, func(m *Member, state State, lasted bool) Step {
					hide(m, &state)
					return m.Next(state, lasted)
				})
				days(s)
				noticed = noticed || len(s.violations) > 0
			}
		}
		if !noticed {
			t.Errorf("%s: the simulation has not noticed", name)
		}
	}
}
