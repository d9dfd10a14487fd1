package test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/tenuretest"
)

// promotionTTL leaves time in the wait for a hand-over and a failed host.
const promotionTTL = 25 * time.Second

// replicaLag says which commits a promotion loses.
type replicaLag string

const (
	noLag     replicaLag = "no-lag"     // at most those on their way to the replica
	lagSeen   replicaLag = "lag-seen"   // those of some seconds, and all members have seen them
	lagUnseen replicaLag = "lag-unseen" // the same, but only members that never reach the new primary have seen them
)

// The events that show which paths a promotion has exercised.
const (
	termKept     = "term kept"
	handedOver   = "hand-over in the wait"
	hostReplaced = "host replaced in the wait"
	commitsLost  = "commits lost"
	hiddenHolder = "hidden holder"
)

// TestPromotions checks that no terms overlap and no token falls. Each round has its own servers, and its number is its seed.
func TestPromotions(t *testing.T) {
	round.Only(t, "failovers")
	t.Parallel()
	mixed := []string{"", releasedCommand(t, lastRelease(t))} // today's command and the last release
	var mu sync.Mutex
	counts := map[string]map[string]int{}
	t.Cleanup(func() { reportPromotions(t, counts) })
	for _, r := range []storeenv.Replication{storeenv.PostgresAsync, storeenv.MySQLAsync, storeenv.RedisFullRanked} {
		for i := range round.Size(1, 6) { // six rounds pair each lag with each kind of fleet
			lag, members := []replicaLag{noLag, lagUnseen, lagSeen}[i%3], []string{"today", "mixed"}[i%2]
			t.Run(fmt.Sprintf("%s/%s/%s/%d", r, lag, members, i), func(t *testing.T) {
				t.Parallel()
				p := newPromotion(t, r, lag, i, "")
				if members == "mixed" {
					p.release = func() string { return mixed[p.chance.IntN(len(mixed))] }
				}
				testenv.Check(t, p.play())
				t.Log(p.counts)
				mu.Lock()
				defer mu.Unlock()
				for _, stores := range []string{string(r), "all"} {
					kind, sum := fmt.Sprintf("%s/%s", stores, lag), maps.Clone(p.counts)
					for event, n := range counts[kind] {
						sum[event] += n
					}
					counts[kind] = sum
				}
			})
		}
	}
}

// TestPromotionsControl states falsely that a failover loses nothing, so nobody waits for the hidden holders.
func TestPromotionsControl(t *testing.T) {
	round.Only(t, "failovers")
	t.Parallel()
	for range 4 { // if the standby has created its table in a later second, members take it for a restored dump, and wait
		err := newPromotion(t, storeenv.MySQLAsync, lagUnseen, 0, "&synchronous=on").play()
		if v, found := errors.AsType[*tenuretest.Violation](err); found {
			t.Logf("caught: %s: %s", v.Rule, v.Text)
			return
		}
	}
	t.Error("the checker has found no violation")
}

// reportPromotions prints the events of each kind of round. It fails if several rounds have all missed a path that they are meant for.
func reportPromotions(t *testing.T, counts map[string]map[string]int) {
	meantFor := map[replicaLag][]string{
		noLag:     {termKept, handedOver, hostReplaced},
		lagUnseen: {termKept, handedOver, hiddenHolder},
		lagSeen:   {hiddenHolder},
	}
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%-37s %v", kind, counts[kind])
		_, lag, _ := strings.Cut(kind, "/")
		for _, event := range meantFor[replicaLag(lag)] {
			if counts[kind]["rounds"] >= 5 && counts[kind][event] == 0 {
				t.Errorf("%s: no round had the event %q", kind, event)
			}
		}
	}
}

// promotion is one round. Its elections are:
//
//	steady  The leader is left alone until the wait. Then it stops, and the host of the next one fails.
//	busy    Two members hand over every four seconds. The host of one fails just before the promotion, in half of the rounds.
//	taken   The leader stops or fails just before the promotion. A replica that lags knows nothing of its successor.
//	free    The first leader comes just before the promotion. Its rival comes afterwards, and remembers nothing.
//	shard   A group of two shards gets its second member just before the promotion.
//	job     A job runs half of the time.
//
// If the replica lags, the members called "stranded" reach only the old primary. They work on until their deadlines.
type promotion struct {
	*deployment
	replicas *storeenv.Replicas
	lag      replicaLag
	link     *storeenv.Link // of all other members, with lagUnseen
	stranded string         // URL
	chance   *rand.Rand
	counts   map[string]int
}

// lateKey is written while the replica lags, to prove the loss.
const lateKey = "data/late"

func newPromotion(t *testing.T, r storeenv.Replication, lag replicaLag, seed int, params string) *promotion {
	st := storeenv.Replicated(t, r)
	p := &promotion{
		replicas: st.Replicas, lag: lag, stranded: st.Replicas.PrimaryURL + params,
		chance: rand.New(rand.NewPCG(uint64(seed), hash([]byte(r)))), counts: map[string]int{"rounds": 1},
	}
	url := st.URL
	if lag == noLag {
		p.stranded = url + params
	}
	if lag == lagUnseen {
		p.link = st.Link()
		url = p.link.URL
	}
	p.deployment = newDeployment(t, url+params, "--ttl", promotionTTL.String(), "--heartbeat", "2s", "--peer-timeout", "5s")
	return p
}

// play returns the verdict of the checker.
func (p *promotion) play() error {
	p.begin()
	reconnect := p.fallBehind()
	p.strikeBefore()
	p.notef("the primary fails")
	failed := time.Now()
	p.replicas.FailOver()
	reconnect(p.replicas.Promoted())
	p.notef("the replica is promoted")
	promoted := time.Now()
	p.strikeInTheWait(failed, promoted)
	p.awaitRecovery(promoted)
	p.powerOff()
	return p.check()
}

func (p *promotion) begin() {
	p.run("steady-a")
	p.run("taken-stranded-a", "--store", p.stranded)
	p.run("shard-a", "--shards", "2", "--settle", "1s")
	for _, election := range []string{"steady", "taken", "shard0", "shard1"} {
		p.expectWork(election, patience, worksAfter(time.Time{}))
	}
	p.run("steady-b")
	p.run("taken-b")
	for _, host := range []string{"a", "b"} {
		p.run("busy-"+host, "--max-hold", "4s", "--restart", "always")
		p.schedule("job-"+host, 4*time.Second, 2*time.Second, "--wait-timeout", "20s") // a busy machine may start a run late
	}
	p.awaitMember("steady-b")
	p.awaitMember("taken-b")
	for _, election := range []string{"busy", "job"} {
		p.expectWork(election, patience, worksAfter(time.Time{}))
	}
}

// fallBehind starts the lag. Its result leads members that were cut off to the new primary.
func (p *promotion) fallBehind() (reconnect func(addr string)) {
	reconnect = func(string) {}
	if p.lag == noLag {
		return reconnect
	}
	if p.lag == lagUnseen {
		accept := p.link.Proxy.Refuse()
		reconnect = func(addr string) {
			p.link.Proxy.Retarget(addr)
			accept()
		}
	}
	p.replicas.FallBehind()
	p.notef("the replica lags")
	old := &world{t: p.t, store: p.stranded}
	old.look(func(st store.Store) error {
		_, err := st.Commit(p.t.Context(), store.Tx{Then: []store.Op{store.Put(lateKey, nil, store.NoLease)}})
		return err
	})
	return reconnect
}

func (p *promotion) strikeBefore() {
	p.run("taken-stranded-c", "--store", p.stranded, "--priority", "1")
	p.run("free-stranded", "--store", p.stranded)
	p.run("shard-stranded", "--store", p.stranded, "--shards", "2", "--settle", "1s")
	p.awaitMember("taken-stranded-c")
	p.expectWork("free", patience, worksAfter(time.Time{}))
	struck := time.Now()
	if p.chance.IntN(2) == 0 && p.lag != lagUnseen { // there the deputy is cut off, and nobody would follow
		p.fail("taken-stranded-a")
	} else {
		p.stop("taken-stranded-a")
	}
	p.find("taken", 5*time.Second, beginsAfter(struck)) // a host without a deputy is replaced only after the promotion
	if p.chance.IntN(2) == 0 {
		p.fail("busy-a")
	}
	time.Sleep(time.Duration(p.chance.IntN(4000)) * time.Millisecond) // the primary fails at any point of a job and a hand-over
}

func (p *promotion) strikeInTheWait(failed, promoted time.Time) {
	p.run("free-b")
	p.run("steady-c")
	time.Sleep(6 * time.Second) // three heartbeats, so every member has noticed the promotion
	// The timer has started after the primary failed, so the wait lasts at least until then.
	end := failed.Add(promotionTTL)
	leader := p.find("steady", time.Second, worksAfter(time.Now()))
	if leader == nil {
		p.fail("steady-a")
		return
	}
	if leader.first.Before(promoted) && p.lag != lagSeen { // there the leader has only not yet noticed the loss
		p.counts[termKept]++
	}
	struck := time.Now()
	p.stop(leader.member)
	if leader = p.find("steady", time.Until(end), beginsAfter(struck)); leader == nil || leader.first.After(end) {
		return
	}
	p.counts[handedOver]++
	time.Sleep(2 * time.Second) // a heartbeat, for the new leader to appoint a deputy
	p.fail(leader.member)
	if leader = p.find("steady", time.Until(end), beginsAfter(leader.first)); leader != nil && leader.first.Before(end) {
		p.counts[hostReplaced]++
	}
}

// awaitRecovery waits until each election works after the deadlines of all hidden holders.
func (p *promotion) awaitRecovery(promoted time.Time) {
	for _, election := range []string{"steady", "busy", "taken", "free", "shard0", "shard1", "job"} {
		p.expectWork(election, patience, worksAfter(promoted.Add(promotionTTL)))
		for _, s := range p.stints(election) {
			p.counts["terms"]++
			if p.lag != noLag && strings.Contains(s.member, "stranded") && s.last.After(promoted) {
				p.counts[hiddenHolder]++
			}
		}
	}
	if p.lag == noLag {
		return
	}
	p.look(func(st store.Store) error {
		l, err := st.List(p.t.Context(), store.Keys(lateKey))
		if err == nil && l.Entry(lateKey) != nil {
			return errors.New("the promoted replica has not lagged")
		}
		return err
	})
	p.counts[commitsLost]++
}
