package bench

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
	"github.com/tenure-go/tenure/internal/testenv/s3test"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// slowing says how much of the slow days to measure.
type slowing struct {
	trials int // of each contender on one day
	length time.Duration
	atOnce int // days on all stores; one day of HTTP runs beside them
	// lastRelease adds columns for the last release, in which a regression shows. The manual does not have them.
	lastRelease bool
}

// leadersOnRefusal is the number of leaders of each contender on a day with refused requests. There chance decides, and three trials
// can easily miss a contender that loses a third of its terms.
const leadersOnRefusal = 36

// leadersOn returns the number of trials on a day. Only the first slowing.trials of them have a new candidate.
func (p plan) leadersOn(day slowDay) int {
	if p.timed && day.status != 0 {
		return max(p.slowing.trials, leadersOnRefusal)
	}
	return p.slowing.trials
}

// slowStore has one of the tables of slow days.
type slowStore struct {
	kind   storeenv.Kind
	http   bool
	rivals []string // systems of the command candidates
}

var slowStores = []slowStore{
	{storeenv.Postgres, false, []string{"advisory-lock"}},
	{storeenv.RedisFull, false, []string{"redislock"}},
	{storeenv.Etcd, false, []string{"concurrency"}},
	{storeenv.Kube, true, []string{"client-go", "client-go-defaults"}},
	{storeenv.Consul, true, []string{"consul-lock"}},
	{storeenv.NATS, false, nil},
	{storeenv.MySQL, false, []string{"get-lock"}},
	{storeenv.S3, true, nil},
}

var rivalTitles = map[string]string{
	"advisory-lock": "an advisory lock", "redislock": "redislock", "concurrency": concurrencyTitle, "client-go": "client-go",
	"client-go-defaults": "client-go at its usual 15 s", "consul-lock": "Consul's `Lock`", "get-lock": "`GET_LOCK`",
}

// version is the command candidates, built with one version of Tenure.
type version struct{ name, title, program string }

// slow compares leaders and new candidates whose way to the store is slow. The flag -artifacts keeps their logs.
func (b *bench) slow(t *testing.T) *table {
	p, versions := b.slowing, []version{{"today", "Tenure", build(t, ".", nil, "./candidates")}}
	if p.lastRelease {
		release, commit := lastRelease(t)
		versions = append(versions, version{"old", "Tenure " + release, buildOld(t, commit)})
	}
	servers := map[storeenv.Kind]*storeenv.Store{}
	for _, s := range slowStores {
		if s.kind == storeenv.Consul { // all candidates come from one address
			servers[s.kind] = &storeenv.Store{Kind: s.kind, Server: consultest.New(t, 1, "-hcl", "limits { http_max_conns_per_client = 5000 }")[0]}
		} else {
			servers[s.kind] = storeenv.Own(t, s.kind)
		}
	}
	var all []func()
	days := make([]slowResults, len(slowDays))
	lanes := map[bool]chan struct{}{false: make(chan struct{}, p.atOnce), true: make(chan struct{}, 1)}
	for i, day := range slowDays {
		all = append(all, func() {
			t.Run(day.name, func(t *testing.T) {
				if day.extra == 0 {
					drain(t.Context(), time.Second) // the long days go first, so that the lanes end together
				}
				slots := lanes[day.needsHTTP()]
				slots <- struct{}{}
				t.Cleanup(func() { <-slots })
				days[i] = b.measureDay(t, day, servers, versions)
			})
		})
	}
	runAll(true, all...)
	return b.slowTables(days)
}

// lastRelease returns the last row of the manual's table of releases.
func lastRelease(t *testing.T) (version, commit string) {
	const page = "../../docs/upgrading.md"
	text, err := os.ReadFile(page)
	testenv.Check(t, err)
	rows := regexp.MustCompile("(?m)^[|] ([0-9.]+) [|] `([0-9a-f]+)` [|]").FindAllStringSubmatch(string(text), -1)
	if len(rows) == 0 {
		t.Fatalf("%s has no table of releases", page)
	}
	last := rows[len(rows)-1]
	return last[1], last[2]
}

// buildOld builds the command candidates in the tree of a release. That has a fixed path, so that Go's cache serves later runs.
func buildOld(t *testing.T, commit string) string {
	tree := filepath.Join(os.TempDir(), "tenure-bench-"+commit)
	testenv.Check(t, os.RemoveAll(tree))
	testenv.Check(t, os.Mkdir(tree, 0o700))
	defer func() { testenv.Check(t, os.RemoveAll(tree)) }()
	if out, err := testenv.Command("../../tools/released/unpack", commit, tree).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	testenv.Check(t, os.RemoveAll(tree+"/test/bench/candidates"))
	testenv.Check(t, os.CopyFS(tree+"/test/bench/candidates", os.DirFS("candidates")))
	return build(t, tree+"/test/bench", nil, "./candidates")
}

// slowResults has the contenders of one day, by store.
type slowResults map[storeenv.Kind][]*tally

// measureDay runs all trials of a day at once. The rivals run in the process of the first version.
func (b *bench) measureDay(t *testing.T, day slowDay, servers map[storeenv.Kind]*storeenv.Store, versions []version) slowResults {
	h, results := newSlowHost(t, day), slowResults{}
	var crowds []*crowd
	for _, v := range versions {
		crowds = append(crowds, h.start(t, v.program, v.name))
	}
	var all []func()
	trials := b.leadersOn(day)
	gap := min(2*time.Second, 18*time.Second/time.Duration(trials)) // between trials, or the starts take all processors
	for place, s := range slowStores {
		if day.needsHTTP() && !s.http {
			continue
		}
		for i, v := range versions {
			results[s.kind] = append(results[s.kind], &tally{crowd: crowds[i], system: "tenure", title: v.title})
		}
		for _, rival := range s.rivals {
			results[s.kind] = append(results[s.kind], &tally{crowd: crowds[0], system: rival, title: rivalTitles[rival]})
		}
		for _, c := range results[s.kind] {
			for i := range trials {
				all = append(all, func() {
					t.Run(fmt.Sprint(s.kind, "/", c.name, "-", c.system, "/", i), func(t *testing.T) {
						drain(t.Context(), gap*time.Duration(i*len(slowStores)+place)/time.Duration(len(slowStores)))
						b.slowTrial(t, c, servers[s.kind].Neighbour(t), i)
					})
				})
			}
		}
	}
	runAll(true, all...)
	return results
}

// slowTrial lets the day meet a leader, and a new candidate for a free election. The leader's competitor stays healthy, so it takes
// over as early as its system allows. Trials with the same number have the same seeds.
func (b *bench) slowTrial(t *testing.T, c *tally, s *storeenv.Store, i int) {
	h, election := c.host, newName()
	leader, next := h.newWay(t, s, 2*i), h.newWay(t, s, 0)
	var newcomer *way
	if i < b.slowing.trials {
		newcomer = h.newWay(t, s, 2*i+1)
	}
	t.Cleanup(func() { time.Sleep(time.Second) }) // the candidates leave before their ways close
	enrol := func(role, election string, w *way) {
		url := w.url
		if c.name == "old" {
			url = storeenv.Strict(url)
		}
		_, err := fmt.Fprintln(c.input, t.Name()+"/"+role, c.system, election, url)
		testenv.Check(t, err)
		t.Cleanup(func() { _, _ = fmt.Fprintln(c.input, t.Name()+"/"+role) }) // fails if the process has crashed
	}
	event := func(text string) chan time.Time { return c.event(t.Name() + "/" + text) }
	isLost := func() bool { return len(event("leader stops"))+len(event("next leads")) > 0 }

	enrol("leader", election, leader)
	receive(t, event("leader leads"), "the first candidate leads")
	enrol("next", election, next)
	receive(t, event("next waits"), "the second candidate waits")
	const spread = usualTTL / 3 // the trials begin at different points of a heartbeat
	drain(t.Context(), spread+spread*time.Duration(i)/time.Duration(b.leadersOn(h.slowDay)))
	if b.timed && isLost() {
		t.Error("the first term has ended without a fault; is the machine busy?")
	}
	h.spoil(t, leader)
	if newcomer != nil {
		h.spoil(t, newcomer)
	}
	drain(t.Context(), 100*time.Millisecond) // until the proxies are disturbed
	began, sentBefore := time.Now(), leader.requests.Load()
	if newcomer != nil && h.admitsNew() {
		enrol("new", newName(), newcomer)
	}
	drain(t.Context(), b.slowing.length)
	lost, sent := isLost(), leader.requests.Load()-sentBefore
	drain(t.Context(), b.extraOn(h.slowDay))

	c.mu.Lock()
	defer c.mu.Unlock()
	c.leaders++
	if lost {
		c.lost++
	} else {
		c.requests += sent
	}
	if len(event("next overlaps")) > 0 {
		c.overlaps++
		if c.system == "tenure" {
			t.Error("the next leader has begun while the first one held its term")
		}
	}
	if newcomer == nil {
		return
	}
	select {
	case at := <-event("new leads"):
		c.elected.add(at.Sub(began))
	default:
		c.elected.add(notElected)
	}
}

// extraOn returns how much longer than the leader a new candidate is watched.
func (p plan) extraOn(day slowDay) time.Duration {
	if !p.timed {
		return 0
	}
	return day.extra
}

const notElected = time.Hour

// tally has the results of one contender on one day.
type tally struct {
	*crowd
	system, title string

	mu                      sync.Mutex
	leaders, lost, overlaps int
	requests                int64 // of the leaders that have kept their terms, because the others stop sending
	elected                 sample
}

// crowd is a process of the command candidates.
type crowd struct {
	name   string
	host   *slowHost
	input  io.Writer
	events sync.Map
}

// event returns a channel that gets the time at which the process has printed a line.
func (c *crowd) event(line string) chan time.Time {
	at, _ := c.events.LoadOrStore(line, make(chan time.Time, 1))
	return at.(chan time.Time)
}

// start runs a program on the host. Only that process sees the host's name servers in /etc/resolv.conf.
func (h *slowHost) start(t *testing.T, program, name string) *crowd {
	c, conf := &crowd{name: name, host: h}, filepath.Join(t.TempDir(), "resolv.conf")
	testenv.Check(t, os.WriteFile(conf, []byte("nameserver "+strings.Join(nameServers, "\nnameserver ")+"\n"), 0o600))
	cmd := testenv.Command(append(h.Before(), "unshare", "--mount", "--propagation", "private",
		"sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$1"`, conf, program)...)
	log, err := os.Create(filepath.Join(t.ArtifactDir(), name+".log"))
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, log)
	cmd.Stderr, cmd.Env = log, append(s3test.Env(), "PATH="+os.Getenv("PATH"), "GODEBUG=netdns=go", "GOGC=400")
	c.input, err = cmd.StdinPipe()
	testenv.Check(t, err)
	output, err := cmd.StdoutPipe()
	testenv.Check(t, err)
	background(t, func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			if at := c.event(lines.Text()); len(at) == 0 {
				at <- time.Now()
			}
		}
		if t.Context().Err() == nil {
			text, _ := os.ReadFile(log.Name()) // only explains the failure
			t.Errorf("the process %q has ended:\n%s", name, text[max(len(text)-8000, 0):])
		}
	})
	testenv.Run(t, cmd)
	return c
}
