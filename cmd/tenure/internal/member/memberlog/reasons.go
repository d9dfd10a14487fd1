package memberlog

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/election/follow"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/lazywatch"
	"github.com/tenure-go/tenure/store"
)

const (
	// At most leaderLines leader changes are logged per leaderWindow. If there are more, the current leader is logged when the window ends.
	leaderLines, leaderWindow = 5, time.Minute
	// readTimeout is the timeout for Follow's initial read, which delays the member's campaign.
	readTimeout = time.Second
)

// Reasons logs why a member is waiting: who the leader is, and when a pause or drain that affects the member starts or ends. It is safe for
// concurrent use.
type Reasons struct {
	Log    Log
	Member string
	// Orders returns the pauses and drains that would affect the member if they were in the store.
	Orders func() []warn.Order
	// Seat names the election whose leader is logged. If it is empty, no leader is logged. Leads is the format of that message, with one %s
	// for this member and one for the leader.
	Seat, Leads string
	// WarnOfOrders makes the log report pauses and drains even if it is quiet.
	WarnOfOrders bool
	// Prefetched, if not nil, serves Follow's initial read.
	Prefetched store.Store

	mu           sync.Mutex
	orders       map[string]string // last text logged for each pause or drain, by key
	holder, told string            // the current leader, and the last one logged
	window       time.Time
	lines        int
	late         *time.Timer // logs a rate-limited change when the window ends
	stopped      bool

	entry func(key string) *store.Entry // looks up a pause or drain in the latest read; nil before the first read
}

// Query returns the query for Follow's initial read.
func (r *Reasons) Query() (q store.Query) {
	if !r.Log.Quiet || r.WarnOfOrders {
		q.Prefixes = []string{keyspace.ControlPrefix}
	}
	if r.Seat != "" && !r.Log.Quiet {
		q.Keys = []string{keyspace.SeatKey(r.Seat)}
	}
	return q
}

// Follow logs the line given in first, unless that is empty, and then logs every change in the reasons until stop is called. If the store
// responds within readTimeout, the current pauses and drains are logged before Follow returns. If that response shows another leader, a
// line that names the leader replaces the given one.
//
// Follow reads once and then watches. It does nothing if the log is quiet, unless WarnOfOrders is set.
func (r *Reasons) Follow(ctx context.Context, st store.Store, first string) (stop func()) {
	q := r.Query()
	prefixes := slices.Concat(q.Prefixes, q.Keys)
	if len(prefixes) == 0 {
		return func() {}
	}
	reading, cancel := context.WithTimeout(ctx, readTimeout)
	listing, err := cmp.Or(r.Prefetched, st).List(reading, q) // the member reports store errors itself
	cancel()
	if holder := holderOf(listing.Entry(keyspace.SeatKey(r.Seat))); holder != "" && holder != r.Member {
		r.holder, r.told = holder, holder
		first = fmt.Sprintf(r.Leads, cli.Plain(r.Member), cli.Plain(holder))
	}
	if first != "" {
		r.Log.Info("waiting", "%s", first)
	}
	r.seeOrders(listing.Entry)

	ctx, cancel = context.WithCancel(lazywatch.With(ctx)) // a silent watch only delays a line of the log
	var following sync.WaitGroup
	for _, prefix := range prefixes {
		batches := store.Follow(ctx, st, prefix, nil)
		if err == nil {
			batches = follow.From(ctx, st, prefix, listing, follow.Relist, nil)
		}
		following.Go(func() { r.seeChanges(ctx, prefix, batches) })
	}
	return func() {
		cancel()
		following.Wait()
		r.Stop()
	}
}

func (r *Reasons) seeChanges(ctx context.Context, prefix string, batches iter.Seq2[store.Batch, error]) {
	entries := map[string]*store.Entry{}
	for batch, err := range batches {
		if err != nil || ctx.Err() != nil {
			return
		}
		for _, ev := range batch.Events {
			entries[ev.Entry.Key] = &ev.Entry
			if ev.Deleted {
				delete(entries, ev.Entry.Key)
			}
		}
		switch {
		case len(batch.Events) == 0 && !batch.Listed:
		case prefix == keyspace.ControlPrefix:
			orders := maps.Clone(entries) // copy, because SetOrders may read it concurrently
			r.seeOrders(func(key string) *store.Entry { return orders[key] })
		default:
			r.seeSeat(entries[prefix])
		}
	}
}

// See updates the reasons from a listing that includes the leader record, the pauses and the drains. Members that poll use it instead of
// Follow, and must call Stop when they are done.
func (r *Reasons) See(l *store.Listing) {
	r.seeOrders(l.Entry)
	r.seeSeat(l.Entry(keyspace.SeatKey(r.Seat)))
}

// Stop discards any leader change that the rate limit has delayed, and stops logging further ones.
func (r *Reasons) Stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = true
	if r.late != nil {
		r.late.Stop()
	}
}

func (r *Reasons) seeOrders(entry func(key string) *store.Entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entry = entry
	r.tellOrders()
}

// SetOrders replaces r.Orders, and logs any of the new pauses and drains that are already in effect.
func (r *Reasons) SetOrders(orders []warn.Order) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Orders = func() []warn.Order { return orders }
	if r.entry != nil {
		r.tellOrders()
	}
}

// tellOrders logs each pause or drain that has started, changed or ended since the last call. r.mu must be held.
func (r *Reasons) tellOrders() {
	level := asInfo
	if r.WarnOfOrders {
		level = asWarning
	}
	now := map[string]string{}
	for _, o := range r.Orders() {
		if e := r.entry(o.Key); e != nil {
			now[o.Key] = o.Text(e)
		}
		switch text := now[o.Key]; text {
		case r.orders[o.Key]: // unchanged
		case "":
			r.Log.at(level, "order", "%s", cli.Plain(o.EndText()))
		default:
			r.Log.at(level, "order", "%s", cli.Plain(text))
		}
	}
	r.orders = now
}

func (r *Reasons) seeSeat(seat *store.Entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.holder = holderOf(seat)
	r.tellLeader()
}

// tellLeader logs a change of leader, subject to the rate limit. r.mu must be held.
func (r *Reasons) tellLeader() {
	if time.Since(r.window) >= leaderWindow {
		r.window, r.lines = time.Now(), 0
	}
	switch {
	case r.stopped, r.holder == "", r.holder == r.told:
	case r.holder == r.Member: // the trace already logs this member's own terms
		r.told = r.holder
	case r.lines < leaderLines:
		r.told = r.holder
		r.lines++
		r.Log.Info("waiting", r.Leads, cli.Plain(r.Member), cli.Plain(r.holder))
	case r.late == nil:
		r.late = time.AfterFunc(leaderWindow-time.Since(r.window), func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.late = nil
			r.tellLeader()
		})
	}
}

// holderOf returns the member named in the leader record e. It returns "" if e is nil or there is no leader.
func holderOf(e *store.Entry) string {
	if e == nil {
		return ""
	}
	seat, err := keyspace.DecodeSeat(e.Value)
	if err != nil || seat.Vacancy != nil {
		return ""
	}
	return seat.Member
}

// ElectionReasons returns the Reasons for a candidate in an election.
func (l Log) ElectionReasons(member string) *Reasons {
	r := l.reasons("election", member)
	r.Seat, r.Leads = l.Election, "member %s waits to lead; %s leads"
	return r
}

// GroupReasons returns the Reasons for a member of a group. It doesn't log shard moves, because there can be thousands.
func (l Log) GroupReasons(member string) *Reasons { return l.reasons("group", member) }

func (l Log) reasons(noun, member string) *Reasons {
	orders := []warn.Order{warn.PauseOrder(noun, l.Election), warn.DrainOrder("member", member)}
	return &Reasons{Log: l, Member: member, Orders: func() []warn.Order { return orders }}
}

// JobOrders returns the pauses and drains that apply to a member that runs these jobs. If host is empty, this machine's host name is used.
func JobOrders(member, host string, jobs ...string) []warn.Order {
	if host == "" {
		host, _ = os.Hostname() // package once reports the error
	}
	orders := []warn.Order{warn.DrainOrder("host", host), warn.DrainOrder("member", member)}
	for _, job := range jobs {
		orders = append(orders, warn.PauseOrder("job", job))
	}
	return orders
}
