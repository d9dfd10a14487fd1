package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// DefaultSettle is the default of Options.Settle.
const DefaultSettle = 30 * time.Second

// ErrSpecDiffers is the warning that the stored shards of a group differ from those of the Options. A member also
// warns if the store has lost a group's shards or its pause, for example in a restore. Those warnings have their own
// texts, but errors.Is matches them with ErrSpecDiffers.
var ErrSpecDiffers = errors.New("shard: the stored shards differ from this member's")

// lossError is a warning that the store has lost data. It matches ErrSpecDiffers, because programs test for that, but doesn't include the
// text of ErrSpecDiffers.
type lossError struct{ error }

func (e lossError) Unwrap() []error { return []error{e.error, ErrSpecDiffers} }

// Options are the settings of [Run]. Set Count, Names, List or Slots.
type Options struct {
	// Count and Names are as in [Spec]. The first member stores them. After that the stored values apply, and a member with different
	// values gets the warning [ErrSpecDiffers]. Use [Set] to change them.
	Count int
	Names []string
	// List supplies the names of the shards, for example from a table of tenants. One member, the planner, calls it every 5 s and stores
	// the result, which replaces any change by [Set] or [Change]. The order of the names doesn't matter. An empty result stops all shards.
	// A former planner cannot store its list, and the list doesn't change while the group is paused. A missing group is created only once
	// List has succeeded.
	//
	// If List fails, panics, takes more than 30 s, or returns too many or only invalid names, the shards stay as they are, and Warn gets
	// the error. An invalid name among valid ones, such as one longer than [MaxName], is reported and left out. After 30 s of failures, the
	// planner's term ends as failed, and the next member tries. If List ignores its context, its result is discarded, Run doesn't call it
	// again until it has returned, and Run may return before it.
	//
	// List can replace Names in a rolling deployment: a member with List takes over from a planner without it. Run refuses a group that
	// has a count or slots.
	List func(context.Context) ([]string, error)
	// Slots is the number of members that may work at a time. Each member holds at most one slot, and the others wait for a
	// free one. A group has either slots or shards.
	//
	// If this value differs from the stored number, the lower one wins. A member with a lower value stores that value when
	// it starts. If the group is paused, it first waits for the end of the pause, with the warning [tenure.ErrPaused]. A
	// member with a higher value gets the warning [ErrSpecDiffers]. To raise the number, call [Set].
	Slots int
	// Weight is this member's share: with a weight of 2 it holds twice as many shards as a member with 1. Default 1, at
	// most [MaxWeight].
	Weight int
	// Max is the maximum number of shards that this member holds at a time. Shards for which no member has room stay without a holder.
	// Default: no limit.
	Max int
	// MaxMoves limits how many shards move from live holders at a time to even out the members. A move counts against the limit until the
	// new holder has had the shard for Settle. The limit does not apply to shards without a holder. The group uses the value of the member
	// that is the planner. Default: no limit.
	MaxMoves int
	// Settle is how long a new member must be in the group before the planner takes shards from other members for it.
	// Shards without a holder can go to the new member before that. So a rolling restart moves a shard once, and a member
	// in a crash loop takes nothing from settled members. The group uses the planner's value, so give all members the same.
	// Default 30 s.
	//
	// Two rules help when all members start together. If no shard has a holder, the planner waits for further members
	// before it gives out shards, until none has joined for about a second. It waits at most 5 s, or Settle if that is
	// shorter. And while all members are newer than Settle, the planner evens them out without waiting.
	Settle time.Duration
	// DrainTimeout is how long your function may take to return after its term has ended. After that, Warn and
	// [Status.Troubles] report the shard as stuck. The timeout does not free the shard: the member keeps it until the
	// function returns, the member's lease ends, or you call [Depose]. Default 30 s.
	DrainTimeout time.Duration
	// Warn, if not nil, gets the problems that do not end Run: [ErrSpecDiffers], errors and panics of your function and of List,
	// [tenure.ErrDrainTimeout], [tenure.ErrCorrupt], and [store.ErrTooLarge] if the store is full. It is called like the
	// callbacks of [tenure.Trace]. The member's Logger gets the same warnings.
	Warn func(error)
}

func (o Options) spec() Spec {
	if o.List != nil {
		return Spec{Names: []string{}} // the names are not known yet
	}
	return Spec{Count: cmp.Or(o.Count, o.Slots), Names: o.Names}
}

func (o Options) withDefaults() (Options, error) {
	asksForShards := o.Count != 0 || len(o.Names) > 0 || o.Max > 1
	switch {
	case o.Weight < 0 || o.Weight > MaxWeight:
		return o, invalid("weight of %d; it must be from 1 to %d", o.Weight, MaxWeight)
	case o.Max < 0:
		return o, invalid("maximum of %d shards; it must be at least 1, or 0 for no limit", o.Max)
	case o.MaxMoves < 0:
		return o, invalid("maximum of %d moves; it must be at least 1, or 0 for no limit", o.MaxMoves)
	case o.Slots < 0 || o.Slots > MaxCount:
		return o, invalid("%d slots; give a number from 1 to %d", o.Slots, MaxCount)
	case o.Slots > 0 && asksForShards:
		return o, invalid("slots cannot be combined with a count, names or a maximum above 1; set only the slots")
	case o.List != nil && (o.Count != 0 || len(o.Names) > 0 || o.Slots != 0):
		return o, invalid("a function that lists the shards cannot be combined with a count, names or slots; set only one of them")
	case o.Settle < 0:
		return o, invalid("settle time of %v; it must not be negative", o.Settle)
	case o.DrainTimeout < 0:
		return o, invalid("drain timeout of %v; it must not be negative", o.DrainTimeout)
	}
	if o.Slots > 0 {
		o.Max = 1
	}
	o.Names = slices.Clone(o.Names)
	o.Settle = cmp.Or(o.Settle, DefaultSettle)
	o.DrainTimeout = cmp.Or(o.DrainTimeout, tenure.DefaultDrainTimeout)
	return o, nil
}

// Run makes m a member of a group, and calls work for each shard that m gets, each on a goroutine of its own. It
// creates the group if necessary. The context of work ends with the shard's term. The next holder starts only after
// work has returned, with these exceptions:
//
//   - The term is lost (see [tenure.ErrLost]), for example because the lease of m has ended. [Depose] also causes a
//     loss, but gives work about one TTL to return. A loss can also happen while work is still stopping after a clean
//     end. [Term.Cause] then keeps the first cause.
//   - m is closed, and work does not return within Options.DrainTimeout. The shard is then free when the lease of m
//     ends.
//
// In both cases, the process exits before the next holder starts; see [tenure.Options.NeverExit].
//
// If work returns, fails or panics while its term lasts, Run calls it again with the same term. To give the shard back instead, call
// [Term.Resign] and return. If work returned nil, the next call comes within about a second. After an error or a panic, Run waits for a
// back-off that doubles with each failure, from 100 ms up to a minute. The back-off belongs to the shard, so the next holder continues it.
//
// After three failures in a row in one term, the shard moves to another member, if one has room and has not given this
// shard up lately. Once the back-off has grown beyond about 10 s, the shard moves after every failure, even to a member
// on which it has failed before.
//
// [Status.Troubles] shows the shard as failing until a call of work returns nil, or has run for long enough to count
// as healthy. That takes twice as long as the last failed call ran, but at least 10 s and at most a minute. Work that
// keeps failing every few minutes must run for longer, up to 30 minutes, so that it does not look healthy between its
// failures.
//
// A member that is drained or unhealthy gives its shards back, and rejoins when it is undrained or healthy again. While the election with
// the group's name is paused, holders keep their shards, and no shard gets a new holder. If the store is wiped, the members restore the
// pause, or warn that it is lost.
//
// The [tenure.Options] of m apply to its shards too, except that History records no terms of shards. If m has a Health
// check, it can get shards before that check has succeeded: it counts as healthy until the check has failed for
// [tenure.Options.HealthGrace].
//
// Run returns when ctx ends or m is closed, after all calls of work have returned and the shards are given back. If work hangs, Run keeps
// waiting even after ctx has ended. Only closing m limits that wait, to Options.DrainTimeout.
//
// If the store is unavailable while Run stops, Run keeps trying to hand over the shards of m and its role as planner.
// That can last until the session of m ends. Run returns after about a second if m has nothing to hand over, or if a
// deputy can free the shards later (see [tenure.Options.PeerListen]). In both cases, m keeps trying to remove its
// keys in the background until it is closed.
//
// Errors: the error of ctx; [tenure.ErrClosed]; [tenure.ErrInvalid], including when the name belongs to an election or a job;
// [tenure.ErrAlreadyCandidate] if m already runs this group; [tenure.ErrDrainTimeout] if Close has stopped waiting for work;
// [tenure.ErrDuplicateMember]; [tenure.ErrRefused]; [tenure.ErrCorrupt]; and permanent store errors.
func Run(ctx context.Context, m *tenure.Member, group string, opts Options, work func(context.Context, *Term) error) error {
	return failed("run shards", group, run(ctx, m, group, opts, work))
}

// Holding returns m's current term for the shard that key belongs to (see [Spec.Of]). It returns false if m does not hold that shard, or
// does not run the group. Call it in a request handler before serving a key, because the sender's [Map] may lag behind. It sends no
// request. The term can end at any time, so do the work under the term's context, and fence your writes with its token.
func Holding(m *tenure.Member, group, key string) (*Term, bool) {
	found, _ := runs.Load(runKey{m, group})
	r, ok := found.(*runner)
	if !ok {
		return nil, false
	}
	spec := Spec{Count: int(r.count.Load())}
	if spec.Count > 0 {
		key = spec.Name(spec.Of(key))
	}
	found, _ = r.terms.Load(key)
	t, ok := found.(*Term)
	if !ok {
		return nil, false
	}
	ownsKey := t.epoch == 0 || t.count == spec.Count // after a count change, the same shard name covers different keys
	if ownsKey && t.Held() {
		return t, true
	}
	return nil, false
}

// runner holds the state of one call of Run.
type runner struct {
	memberapi.Member
	m      *tenure.Member
	group  string
	opts   Options
	work   func(context.Context, *Term) error
	mirror *mirror
	stuck  *memberapi.Stuck

	commitLimit, readLimit retry.Limit

	listing      chan struct{} // semaphore, held while Options.List runs
	listWarnings warn.Repeats

	done     chan struct{} // closed when the member has left the group
	entered  atomic.Bool   // the group exists, and the member campaigns in it
	detached atomic.Bool   // Run has returned, but the member is still leaving in the background

	terms sync.Map     // shard name -> latest *Term whose function hasn't returned; read by Holding
	count atomic.Int64 // Spec.Count when the latest term began
}

// runs maps a runKey to the *runner of each active call of Run, so that a second call for the same member and group is rejected. The
// duplicate check in Member.Lead isn't enough: Run enters two elections, so two concurrent calls could each get into one of them, and both
// would fail.
var runs sync.Map

type runKey struct {
	m     *tenure.Member
	group string
}

func run(ctx context.Context, m *tenure.Member, group string, opts Options, work func(context.Context, *Term) error) error {
	opts, err := opts.withDefaults()
	switch {
	case err != nil:
		return err
	case m == nil:
		return invalid("nil member; call tenure.Join first")
	case work == nil:
		return invalid("nil function; pass the function to call for each shard")
	}
	r := &runner{
		Member: memberapi.MemberOf(m), m: m, group: group, opts: opts, work: work, stuck: memberapi.StuckIn(ctx),
		listing: make(chan struct{}, 1), done: make(chan struct{}),
	}
	if err := checkSpec(r.Store, group, opts.spec()); err != nil {
		return err
	}
	if err := r.register(ctx); err != nil {
		return err
	}
	var result error
	go func() { // Run waits for this goroutine; if Run returns early, Member.Close waits
		defer close(r.done)
		defer runs.Delete(runKey{m, group})
		result = r.serve(ctx)
	}()
	select {
	case <-r.done:
	case <-ctx.Done():
		if r.Detach(r.done, group, memberElection(group, m.ID())) {
			r.detached.Store(true)
			return ctx.Err()
		}
	}
	return result
}

// register adds r to the global map runs. If an earlier call of Run has returned but is still leaving the group, register waits for it.
func (r *runner) register(ctx context.Context) error {
	for {
		found, twice := runs.LoadOrStore(runKey{r.m, r.group}, r)
		if !twice {
			return nil
		}
		earlier := found.(*runner)
		if !earlier.detached.Load() {
			return fmt.Errorf("%w: this member is already running the group; call Run once for each group", tenure.ErrAlreadyCandidate)
		}
		select {
		case <-earlier.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// serve takes part in the group until ctx ends, and leaves it.
func (r *runner) serve(ctx context.Context) error {
	defer r.awaitList()
	stored, err := r.create(ctx)
	if err != nil {
		return err
	}

	// The watch of the group keeps running after ctx ends, because the member needs it to leave the group.
	following, stop := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	r.mirror = newMirror(r)
	r.mirror.remembered = stored
	wg.Go(func() { r.mirror.follow(following) })
	wg.Go(func() { r.mirror.audit(following) })
	r.entered.Store(true)
	return r.campaign(ctx)
}

// create creates the group if it doesn't exist, and returns the stored spec. It retries while the store is unreachable, while
// Options.List fails for a missing group, and while a pause prevents this member from lowering the number of slots.
func (r *runner) create(ctx context.Context) (specRecord, error) {
	warned := false
	for pauses := r.pauses(); ; retry.Sleep(ctx, pauses.Next()) {
		if err := ctx.Err(); err != nil {
			return specRecord{}, err
		}
		session, err := r.m.Session(ctx)
		if err != nil {
			return specRecord{}, withoutElection(err)
		}
		asking, cancel := context.WithCancel(ctx)
		stop := context.AfterFunc(session.Context(), cancel)
		stored, err := r.enter(asking)
		interrupted := asking.Err() != nil
		stop()
		cancel()
		switch paused := errors.Is(err, tenure.ErrPaused); {
		case isListError(err) && interrupted:
		case isListError(err):
			r.reportList(0, err)
			retry.Sleep(ctx, listEvery)
		case paused && !warned:
			warned = true
			r.warn("this member is waiting for the pause to end", err)
		case paused:
		case err == nil && warned:
			r.Warn("the pause is over", "group", r.group)
			return stored, nil
		case err == nil || permanent(err):
			return stored, err
		default:
			r.Trouble(r.group, "create group", err)
		}
	}
}

// campaign runs the member's two elections until one of them ends.
//
//   - The election with the group's name chooses the planner. Only the planner creates seats (the keys that name the shards' holders), and
//     it never overwrites one. It also sets quotas for members that hold too many shards.
//   - In its private election, the member is the only candidate. The terms of its shards are nested in that election's term, so lease
//     deadlines, drains, health checks and Close end them too. Only a seat's holder deletes it.
func (r *runner) campaign(ctx context.Context) error {
	both, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	opts := tenure.LeadOptions{DrainTimeout: r.opts.DrainTimeout, Requeue: true}
	memberapi.SetOfGroup(&opts)
	planner := opts
	memberapi.SetPlanner(&planner)
	var planning sync.WaitGroup
	if r.opts.List != nil {
		planning.Go(func() { r.claimPlanning(both) })
	}
	planning.Go(func() {
		// LeadOptions.Retry would back off. If List failed on all members, nobody would then reassign the shards of a dead member.
		err := r.m.Lead(both, r.group, r.plan, planner)
		for isListError(err) {
			err = r.m.Lead(both, r.group, r.plan, planner)
		}
		if err != nil {
			stop(withoutElection(err))
		}
	})
	// Record no history for the private election. With random member IDs, every restart would leave a history key behind.
	err := r.m.Lead(memberapi.RecordOnRequest(both), memberElection(r.group, r.m.ID()), r.hold, opts)
	stop(withoutElection(err))
	planning.Wait()
	switch {
	case errors.Is(err, tenure.ErrDrainTimeout):
		return withoutElection(err)
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(r.m.Healthy(), tenure.ErrClosed):
		return tenure.ErrClosed
	}
	return context.Cause(both)
}

// withoutElection strips the *tenure.Error wrapper from err, so that the error doesn't name one of Run's internal elections.
func withoutElection(err error) error {
	if e, ok := errors.AsType[*tenure.Error](err); ok {
		return e.Err
	}
	return err
}

// permanent reports whether err is an error that retrying can't fix.
func permanent(err error) bool {
	return errclass.Of(err).Permanent || errors.Is(err, tenure.ErrInvalid) || errors.Is(err, tenure.ErrCorrupt)
}

// warn reports a problem to the log and to Options.Warn.
func (r *runner) warn(message string, err error, args ...any) {
	r.Warn(message, append([]any{"group", r.group, "error", err}, args...)...)
	r.tell(err)
}

// tell reports a problem to Options.Warn only, without logging it.
func (r *runner) tell(err error) {
	if f := r.opts.Warn; f != nil {
		r.Notify(func() { f(failed("run shards", r.group, err)) })
	}
}

// heartbeat returns the interval at which the local copy of the group is compared with the store.
func (r *runner) heartbeat() time.Duration { return protocol.PollPeriod(r.TTL, r.Heartbeat) }

// pauses returns a new backoff for retrying a request.
func (r *runner) pauses() retry.Backoff {
	return retry.Backoff{Min: 20 * time.Millisecond, Max: min(r.heartbeat(), time.Second), Jitter: retry.Around}
}

// timeout returns the base timeout for one request. commitLimit and readLimit extend it if the store is slow.
func (r *runner) timeout() time.Duration {
	return min(max(protocol.RequestTimeout(r.TTL, r.Heartbeat), time.Second), requestTimeout)
}

// commit and list each send one request, with a timeout. They take full store keys, not keys relative to tenure.Data; see storeKey.
func (r *runner) commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	ctx, end := r.commitLimit.Begin(ctx, r.timeout())
	defer end()
	return r.Store.Commit(ctx, tx)
}

func (r *runner) list(ctx context.Context, q store.Query) (store.Listing, error) {
	ctx, end := r.readLimit.Begin(ctx, r.timeout())
	defer end()
	return r.Store.List(ctx, q)
}

// maxOps returns how many conditions, writes or reads (each counted separately) fit into one commit. It reserves a few conditions for the
// driver, which uses them to detect a restore or a failover.
func (r *runner) maxOps() int { return maxOps(r.Store) }

func maxOps(st store.Store) int {
	const most = 512 // a larger commit could delay other members' heartbeats
	return min(cmp.Or(st.Capabilities().MaxOps, most), most) - failover.Conditions
}

// storeKey turns a key relative to tenure.Data into a full store key.
func storeKey(key string) string { return keyspace.DataPrefix + key }
