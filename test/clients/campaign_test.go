//go:build unix

package clients

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/suites/judge"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

const (
	campaignTTL = time.Second
	elections   = 6 // side by side, because a campaign mostly waits
)

// A fault hits the leader. Its undo runs when the next term has started.
type fault struct {
	name  string
	kinds []string // of the members that it applies to; nil means all
	do    func(e *election, tm *term, link *storeenv.Link) (undo func())
}

var (
	withAgent   = []string{"python", "asyncio", "node"}
	agentFrozen = fault{"agent frozen", withAgent, func(e *election, tm *term, _ *storeenv.Link) func() {
		return e.freeze(tm.member.agent)
	}}
	faults = []fault{
		agentFrozen,
		{"resigns", nil, func(_ *election, tm *term, _ *storeenv.Link) func() { tm.tell("finish"); return nil }},
		{"killed", nil, func(_ *election, tm *term, _ *storeenv.Link) func() { tm.member.client.Kill(); return nil }},
		{"frozen", nil, func(e *election, tm *term, _ *storeenv.Link) func() { return e.freeze(tm.member.client) }},
		{"cut off from the store", nil, func(_ *election, _ *term, link *storeenv.Link) func() { link.Cut(); return link.Heal }},
		{"event loop blocked", []string{"asyncio", "node"}, func(e *election, tm *term, _ *storeenv.Link) func() {
			e.ask(tm, campaignTTL*3/2)
			return nil
		}},
		{"agent killed", withAgent, func(_ *election, tm *term, _ *storeenv.Link) func() { tm.member.agent.Kill(); return nil }},
		{"agent terminated", withAgent, func(e *election, tm *term, _ *storeenv.Link) func() {
			testenv.Check(e.t, tm.member.agent.Signal(syscall.SIGTERM))
			return func() { testenv.Eventually(e.t, "the end of the agent", tm.member.agent.HasEnded) }
		}},
	}
)

func TestCampaign(t *testing.T) {
	round.Only(t, "days/clients")
	needCommand(t)
	store := storeenv.Own(t, storeenv.RedisFull)
	probes := clientProbes(t, todaysClients)
	probes["go"] = goProbe(t)
	var mu sync.Mutex
	total, overlaps, seen := 0, 0, 0
	counts := map[string]map[string]int{}
	// count adds a change of leader, and reports whether more are needed.
	count := func(fault, kind string, n int) bool {
		mu.Lock()
		defer mu.Unlock()
		if counts[fault] == nil {
			counts[fault] = map[string]int{}
		}
		counts[fault][kind] += n
		total += n
		return total < round.Size(10, 200)
	}
	tests := map[string]func(*testing.T){"control": func(t *testing.T) { control(t, store, probes["go"]) }}
	for i := range elections {
		name := fmt.Sprint("election-", i)
		tests[name] = func(t *testing.T) {
			e := &election{t: t, name: name, ttl: campaignTTL}
			e.campaign(store, probes, rand.New(rand.NewPCG(seeds.First(), uint64(i))), count)
			breaches, held := e.breaches()
			for _, breach := range breaches {
				t.Error(breach)
			}
			mu.Lock()
			defer mu.Unlock()
			overlaps, seen = overlaps+len(breaches), seen+held
		}
	}
	together(t, tests)
	fmt.Print("| the leader | Python, threads | Python, asyncio | Node | Go |\n|---|---|---|---|---|\n")
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		c := counts[name]
		fmt.Printf("| %s | %d | %d | %d | %d |\n", name, c["python"], c["asyncio"], c["node"], c["go"])
	}
	fmt.Printf("\n%d changes of leader, %d terms seen held, %d overlaps or tokens out of order\n", total, seen, overlaps)
}

func (e *election) campaign(store *storeenv.Store, probes map[string][]string, random *rand.Rand, count func(fault, kind string, n int) bool) {
	links, hits := map[*member]*storeenv.Link{}, map[*member]int{}
	for kind, probe := range probes {
		link := store.Link()
		links[e.add(kind, probe, link.URL, kind != "go")] = link
	}
	defer e.watch()()
	e.after(0)
	for more := true; more; {
		time.Sleep(time.Duration(50+random.IntN(350)) * time.Millisecond) // hit at any moment between two renewals
		tm := e.latest()
		m := tm.member
		f := faults[random.IntN(len(faults))]
		for f.kinds != nil && !slices.Contains(f.kinds, m.kind) {
			f = faults[random.IntN(len(faults))]
		}
		undo := f.do(e, tm, links[m])
		changed := 0
		if e.after(tm.token).member != m {
			changed = 1
		}
		e.ask(tm, 0) // a frozen client finds this question when it wakes up
		if undo != nil {
			undo()
		}
		more = count(f.name, m.kind, changed)
		// A member that often loses its term backs off for up to a minute. A new process does not.
		if hits[m]++; hits[m]%4 == 0 {
			e.awaitAnswers(tm)
			m.client.Kill()
		}
		for _, m := range e.members {
			e.revive(m)
		}
	}
}

// control shows that the checker catches a client that ignores its deadline.
func control(t *testing.T, store *storeenv.Store, goMember []string) {
	e := &election{t: t, name: "control", ttl: campaignTTL}
	e.add("careless", carelessProbe(t, "ignores its deadline"), store.URL, true)
	tm := e.after(0)
	undo := agentFrozen.do(e, tm, nil)
	e.add("go", goMember, store.URL, false)
	e.after(tm.token)
	e.ask(tm, 0)
	e.awaitAnswers(tm)
	undo()
	breaches, _ := e.breaches()
	if len(breaches) == 0 {
		t.Fatal("the checker has not caught a client that ignores its deadline")
	}
	fmt.Printf("control, caught: %s\n\n", breaches[0])
}

func (e *election) freeze(p *testenv.Process) (thaw func()) {
	testenv.Check(e.t, p.Freeze(e.t.Context()))
	return func() { testenv.Check(e.t, p.Thaw()) }
}

// ask asks a probe whether it holds a term, after it has blocked for a time.
func (e *election) ask(tm *term, block time.Duration) {
	// The lock keeps the questions in the order of the pipe. They are too few to fill it.
	e.mu.Lock()
	defer e.mu.Unlock()
	tm.questions = append(tm.questions, time.Now().Add(block))
	if block > 0 {
		tm.tell(fmt.Sprint("block ", block.Milliseconds()))
	} else {
		tm.tell("held")
	}
}

func (e *election) awaitAnswers(tm *term) {
	testenv.Eventually(e.t, "the answers of "+tm.member.kind, func() bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		return len(tm.questions) == 0 || tm.member.client.HasEnded()
	})
}

// watch asks about each term every 5 ms, until the answer is false.
func (e *election) watch() (stop func()) {
	var wg sync.WaitGroup
	stopped := make(chan struct{})
	wg.Go(func() {
		for tick := time.Tick(5 * time.Millisecond); ; {
			select {
			case <-stopped:
				return
			case <-tick:
			}
			e.mu.Lock()
			open := slices.DeleteFunc(slices.Clone(e.terms), func(tm *term) bool { return tm.over || len(tm.questions) > 0 })
			e.mu.Unlock()
			for _, tm := range open {
				e.ask(tm, 0)
			}
		}
	})
	return func() { close(stopped); wg.Wait() }
}

// breaches returns the overlaps and the tokens that do not rise. It also counts the terms that were seen held.
func (e *election) breaches() (found []error, held int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	var all []judge.Term
	for _, tm := range e.terms {
		if !tm.held.IsZero() {
			held++
		}
		all = append(all, judge.Term{Member: tm.member.kind, Token: tm.token, First: tm.start, Last: tm.held})
	}
	return judge.Check(all), held
}
