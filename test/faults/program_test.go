//go:build unix

package faults

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// This file is the program of a member. It uses the library as a user's program does, reads orders
// from its standard input, and writes notes to its standard output.

// memberEnv makes the test binary act as a member. Its value is a spec in JSON.
const memberEnv = "TENURE_FAULTS_MEMBER"

const (
	election = "job"
	group    = "orders"
	shards   = 6
	// tick is the time between two pieces of work.
	tick = 100 * time.Millisecond
)

// spec says what a member does.
type spec struct {
	ID   string
	URL  string
	Role string // a key of roles
	TTL  time.Duration
	// Heartbeat, PeerListen and PeerTimeout are the options of these names.
	Heartbeat   time.Duration
	PeerListen  string
	PeerTimeout time.Duration
	// Tick is the time between two pieces of a leader's work, if that is not tick.
	Tick time.Duration
	// Deaf makes a leader rely on its TTL alone, and work on after its term. The judge must notice.
	Deaf bool
	// Turn is the time after which a leader hands over, and waits again. With 0 it leads on.
	Turn            time.Duration
	OutlivesProcess bool
	// Wrapped puts a faultstore around the driver, for the order failReads.
	Wrapped bool
	// Shards makes a candidate hold shards of the group, too.
	Shards    bool
	FlapLimit int
	// Careless makes the work of a shard go on after its term. The judge must notice.
	Careless bool
	// Harms is a folder whose files make the work of shards fail or hang; see harmed. With it, the work
	// also goes on for a moment after a clean end of its term.
	Harms string
	// Released is the path of the last release's command. It then is the member, and runs this program for each shard.
	Released string
	// Defect breaks a worker; see controls.
	Defect string

	host *nettest.Host // nil: this one
}

// The orders that a candidate obeys.
const (
	resign     = "resign"      // hand over, and wait again
	commit     = "commit"      // create a key through the term
	burst      = "burst"       // send many commits at once, and check their results
	failReads  = "fail-reads"  // from now on
	allowReads = "allow-reads" // again
	closeStore = "close-store" // but not the member
)

const (
	candidate = ""
	observer  = "observer"
	node      = "node"
	worker    = "worker"
)

var roles = map[string]func(*program, context.Context) error{
	candidate: (*program).campaign,
	observer:  (*program).observe,
	node:      (*program).beNode,
	worker:    (*program).runWorker,
}

type program struct {
	spec
	st store.Store

	mu    sync.Mutex
	notes *json.Encoder
	term  *tenure.Leadership // the last one
}

func actAsMember(text string) int { //nolint:unparam // an exit code; the tests read the note instead
	p, ctx := &program{notes: json.NewEncoder(os.Stdout)}, context.Background()
	err := json.Unmarshal([]byte(text), &p.spec)
	if err == nil && p.Released != "" {
		p.say(note{Kind: failedShard, Seat: os.Getenv("TENURE_SHARD")}, p.beCommand())
		return 1
	}
	if err == nil {
		err = store.Await(ctx, func(ctx context.Context) (err error) {
			p.st, err = open(ctx, p.URL)
			return err
		}, p.trouble)
	}
	if err == nil {
		err = roles[p.Role](p, ctx)
	}
	p.say(note{Kind: exited}, err)
	return 1
}

func (p *program) say(n note, err error) {
	if n.At.IsZero() {
		n.At = time.Now()
	}
	n.setError(err)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.notes.Encode(n) != nil {
		os.Exit(1) // the test has ended
	}
}

func (p *program) trouble(err error) { p.say(note{Kind: troubled}, err) }

func (p *program) campaign(ctx context.Context) error {
	if p.Wrapped {
		p.st = faultstore.New(p.st)
	}
	opts := tenure.Options{ID: p.ID, TTL: p.TTL, OutlivesProcess: p.OutlivesProcess, FlapLimit: p.FlapLimit, Trace: &tenure.Trace{
		SessionStarted: func(s tenure.SessionInfo) { p.say(note{Kind: joined, Lease: s.Lease}, nil) },
		SessionLost:    func(_ tenure.SessionInfo, err error) { p.say(note{Kind: lostSession}, err) },
		Round: func(r tenure.RoundInfo) {
			if r.Took > p.TTL/4 {
				p.say(note{Kind: "had a slow heartbeat", Text: r.Took.String()}, r.Err)
			}
		},
		Trouble:       func(_, request string, err error) { p.trouble(fmt.Errorf("%s: %w", request, err)) },
		DuplicateWait: func(string, string, time.Duration) { p.say(note{Kind: waitsForID}, nil) },
	}}
	opts.NeverExit = p.Careless || p.Deaf // the controls work past their terms on purpose
	opts.Heartbeat, opts.PeerListen, opts.PeerTimeout = p.Heartbeat, p.PeerListen, p.PeerTimeout
	var deputy atomic.Value
	opts.Trace.Peer = func(i tenure.PeerInfo) {
		if deputy.Swap(i.Deputy) != i.Deputy {
			p.say(note{Kind: hasDeputy, Text: i.Deputy}, nil)
		}
	}
	var m *tenure.Member
	if err := store.Await(ctx, func(ctx context.Context) (err error) {
		m, err = tenure.Join(ctx, p.st, opts)
		return err
	}, p.trouble); err != nil {
		return err
	}
	go p.obey(ctx) // until the process ends
	if p.Shards {
		go p.holdShards(ctx, m) // likewise
	}
	return m.Lead(ctx, election, func(ctx context.Context, t tenure.Term) error {
		p.mu.Lock()
		p.term = t.(*tenure.Leadership)
		p.mu.Unlock()
		p.work(ctx, election, t)
		return nil
	}, tenure.LeadOptions{Requeue: true})
}

// work takes the time before it asks whether the term is held. So each time in a note lies within
// the term, however long the process has to wait for a processor.
func (p *program) work(ctx context.Context, seat string, t tenure.Term) {
	if p.Deaf {
		ctx = context.WithoutCancel(ctx)
	}
	for began := time.Now(); ctx.Err() == nil && (p.Turn == 0 || time.Since(began) < p.Turn); {
		if now := time.Now(); p.Deaf {
			p.say(note{Kind: worked, At: now, Seat: seat, Token: t.Token(), Until: now.Add(p.TTL)}, nil)
		} else if t.Held() {
			p.say(note{Kind: worked, At: now, Seat: seat, Token: t.Token(), Until: t.Until()}, nil)
		}
		select {
		case <-ctx.Done():
		case <-time.After(cmp.Or(p.Tick, tick)):
		}
	}
	p.say(note{Kind: ended, Seat: seat, Token: t.Token()}, t.Cause())
}

func (p *program) holdShards(ctx context.Context, m *tenure.Member) {
	opts := shard.Options{Count: shards, Settle: tick, Warn: p.trouble}
	err := shard.Run(ctx, m, group, opts, func(ctx context.Context, t *shard.Term) error {
		if p.Careless {
			ctx = context.WithoutCancel(ctx)
		}
		piece := func(now time.Time) {
			p.say(note{Kind: workedShard, At: now, Seat: t.Name(), Text: t.Name(), Token: t.Token()}, nil)
		}
		for ctx.Err() == nil {
			if now := time.Now(); t.Held() || p.Careless {
				piece(now)
			}
			if p.harmed(failure(p.ID, t.Name())) {
				p.say(note{Kind: failedShard, Seat: t.Name(), Token: t.Token()}, errHarmed)
				return errHarmed
			}
			for p.harmed(hang(t.Name(), t.Token())) {
				p.say(note{Kind: hungShard, Seat: t.Name(), Text: t.Name(), Token: t.Token()}, nil)
				time.Sleep(tick) // deaf to its context
			}
			select {
			case <-ctx.Done():
			case <-time.After(tick):
			}
		}
		if p.Harms != "" && errors.Is(t.Cause(), tenure.ErrYielded) {
			time.Sleep(2 * tick) // enough time for a next holder that would start too early
			if now := time.Now(); now.Before(t.Until()) {
				piece(now)
			}
		}
		p.say(note{Kind: endedShard, Seat: t.Name(), Token: t.Token()}, t.Cause())
		return nil
	})
	p.say(note{Kind: "left the group"}, err)
}

// beCommand works on one shard until tenure run ends the process, or the work fails.
func (p *program) beCommand() error {
	name := os.Getenv("TENURE_SHARD")
	token, err := strconv.ParseInt(os.Getenv("TENURE_TOKEN"), 10, 64)
	if err != nil {
		return err
	}
	for ; ; time.Sleep(tick) { // between two pieces of work
		p.say(note{Kind: workedShard, Seat: name, Text: name, Token: tenure.Token(token)}, nil)
		if p.harmed(failure(p.ID, name)) {
			return errHarmed
		}
	}
}

var errHarmed = errors.New("the test makes this shard fail")

// failure and hang return the name of a file in spec.Harms.
func failure(member, shard string) string          { return "fail-" + member + "-" + shard }
func hang(shard string, token tenure.Token) string { return fmt.Sprintf("hang-%s-%d", shard, token) }

func (p *program) harmed(file string) bool {
	if p.Harms == "" {
		return false
	}
	_, err := os.Stat(filepath.Join(p.Harms, file))
	return err == nil
}

func (p *program) obey(ctx context.Context) {
	heal := func() {}
	for orders, n := bufio.NewScanner(os.Stdin), 0; orders.Scan(); n++ {
		p.mu.Lock()
		term := p.term
		p.mu.Unlock()
		var err error
		switch orders.Text() {
		case resign:
			err = term.Resign(ctx)
		case commit:
			err = create(ctx, term, "data/"+p.ID+strconv.Itoa(n))
		case burst:
			err = sendBurst(ctx, p.st, fmt.Sprintf("data/%s%d/", p.ID, n))
		case failReads:
			heal = p.st.(*faultstore.Store).Inject(faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpList})
		case allowReads:
			heal()
		case closeStore:
			err = p.st.Close()
		}
		p.say(note{Kind: obeyed, Text: orders.Text()}, err)
	}
}

// errRefused means that a commit certainly had no effect.
var errRefused = errors.New("the commit was refused")

func create(ctx context.Context, term *tenure.Leadership, key string) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	res, err := term.Commit(ctx, store.Tx{If: []store.Cond{store.Absent(key)}, Then: []store.Op{store.Put(key, nil, store.NoLease)}})
	if err == nil && !res.Committed {
		return errRefused
	}
	return err
}

func (p *program) observe(ctx context.Context) error {
	for e, err := range tenure.NewView(p.st, election).Observe(ctx) {
		if err != nil {
			return err
		}
		if e.Kind == tenure.Gap {
			p.say(note{Kind: sawGap}, nil)
		} else {
			p.say(note{Kind: sawLeader, Token: e.Leader.Token}, nil)
		}
	}
	return nil
}

// beNode runs a node that never leads, and watches the others.
func (p *program) beNode(ctx context.Context) error {
	n, err := cluster.New(p.st, "nodes", p.ID, cluster.Options{TTL: p.TTL, NodeTTL: p.TTL, NeverLead: true})
	if err == nil {
		err = store.Await(ctx, n.Start, p.trouble)
	}
	if err != nil {
		return err
	}
	for e, err := range n.WatchNodes(ctx) {
		if err != nil {
			return err
		}
		if e.Kind == cluster.NodeExpired || e.Kind == cluster.NodeGone {
			p.say(note{Kind: sawNodeGo, Text: e.Node.ID}, nil)
		} else {
			p.say(note{Kind: sawNode, Text: e.Node.ID}, nil)
		}
	}
	return nil
}
