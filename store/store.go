// Package store is the contract between Tenure and the store it runs over: a linearizable
// key-value store with revisions, transactions, watches and leases. It has the types, the
// rules, and functions that are the same for every driver, such as Sub and Follow.
//
// To get a [Store], open a driver such as pgstore or sqlitestore. Most programs only pass it on to
// package tenure.
//
// # Writing a driver
//
// Implement Store for a system that has transactions over several keys, leases, watches and one
// revision for the whole store, such as etcd, and for SQL databases and Redis, whose transactions
// or scripts let the driver build the rest. For other systems that can compare and swap one value,
// such as Kubernetes, NATS, Consul and S3, implement regstore.Registers instead.
//
// A driver only translates. It does not log, makes no decisions of its own, and starts a
// goroutine only if it must. It repeats a request only if the first one certainly had no effect.
// Package storetest has a named case for each rule below. A driver needs no other tests for its
// semantics.
//
//   - Revisions are one rising sequence for the whole store. They never go back, not even after
//     a restart or after the deletion of a key. All writes of one transaction have the same
//     revision, and no two transactions share one.
//   - Commit and List are linearizable. Watch may lag, but never shows a wrong state.
//   - A lease never ends before its TTL is over, counted from when the last Grant or Renew was
//     sent. It may end later, but it does end while any handle has a lease or a watch, whether
//     or not anybody reads its entries. When it ends, all entries on it are deleted in one
//     commit. A lease may end early for two reasons, Revoke and proof: a driver may end it when
//     it is certain that the process that holds the lease is dead. A process that is stopped,
//     slow or cut off is not dead.
//   - A handle that cannot write shows a lease as ended when a writer would have ended it, even if
//     no writer is left. List leaves out its entries, and Watch yields their deletions once. No
//     commit has happened, so these may repeat the watch's last revision. If the lease is renewed
//     after all, the entries return, and the watch ends with [ErrCompacted]. The rule does not hold
//     on a replica, which may only lag, or for a handle that has written before.
//   - An entry is on the lease that its last Put named, or on none.
//   - After a lost reply the outcome is unknown: the request may have taken effect, or may
//     still do so later. A driver then returns an error that is neither [ErrConflict],
//     [ErrLeaseNotFound], [ErrInvalid] nor [ErrDenied].
//   - A call whose context has already ended returns the context's error and has no effect.
//     Context errors pass unchanged. Every other error joins one of this package's errors to
//     its cause. No error contains a secret.
//   - Every handle on a store may put entries on any live lease. Whether it may also revoke a
//     lease that another handle was granted is a capability. Whether it may renew such a lease
//     is up to the driver.
//
// One task goes beyond translation: revisions must rise even after the store has lost commits,
// because it was restored from a backup, emptied or failed over. The drivers for SQLite,
// PostgreSQL and etcd wrap themselves in package store/internal/revisions, which does this task. It
// also refuses requests with [ErrWentBack] until every leader from before the loss has stopped.
// Drivers outside this repository cannot import that package, but regstore.New includes it.
package store

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"
)

// Revision is a point in the history of a store. The first write has a revision above zero.
// Zero means "before everything".
type Revision int64

// LeaseID identifies a lease within its store. It is never reused.
type LeaseID int64

// NoLease is the lease of an entry that stays until it is deleted.
const NoLease LeaseID = 0

// Lease is a lease as granted.
type Lease struct {
	ID LeaseID
	// TTL is the granted time. It may be longer than requested.
	TTL time.Duration
}

// Entry is one key with its value.
type Entry struct {
	Key      string
	Value    []byte
	Created  Revision // of the Put that made the key
	Modified Revision // of the last Put
	Lease    LeaseID  // of the last Put, or NoLease
}

// Store is the interface that a driver implements. All methods may be called from many
// goroutines.
//
// A wrapper around a store, such as one for metrics, embeds the store and adds one method:
//
//	func (w wrapper) Unwrap() store.Store { return w.Store }
//
// [Warning], [Raise], [AwaitOverdue] and [OnTrouble] then reach the driver. [Path], and with it the guard of a term, is also right
// without that method, if the wrapper passes on the Capabilities of its store.
type Store interface {
	// Commit applies tx. If every condition holds, all of Then takes effect at one new
	// revision. Otherwise nothing does, and Result has the entries named by Else, read at or
	// after the refusal. Then may be empty, to check the conditions only.
	//
	// Conditions come first: if one does not hold, tx is refused whatever else is wrong with
	// it. A Put on a lease that has ended fails the whole transaction with ErrLeaseNotFound.
	// After ErrConflict the store has given up the transaction because of others. It did not
	// take effect, and never will. The same is true of ErrInvalid and ErrTooLarge, for a
	// transaction that breaks a rule or a limit.
	Commit(ctx context.Context, tx Tx) (Result, error)

	// List returns the entries that q selects, at one revision, sorted by key. It sees every
	// commit that was acknowledged before the call.
	List(ctx context.Context, q Query) (Listing, error)

	// Watch yields the changes under prefix after the given revision, in order. The revision
	// may lie in the future. One Changes holds all events of one revision, in any order. If
	// Capabilities.EveryChange is false, it may hold several revisions, with only the last
	// event of each key. A Changes without events means that the watch is alive, and complete
	// up to its revision.
	//
	// The last element is an error: ErrCompacted if the history after the revision is gone
	// (list again; see Follow), the context's own error, ErrClosed, or ErrUnavailable.
	Watch(ctx context.Context, prefix string, after Revision) iter.Seq2[Changes, error]

	// Grant makes a lease of at least ttl.
	Grant(ctx context.Context, ttl time.Duration) (Lease, error)

	// Renew gives the lease its full TTL again, and returns that TTL. ErrLeaseNotFound is
	// final: the lease has ended and will not return.
	Renew(ctx context.Context, id LeaseID) (time.Duration, error)

	// Revoke ends the lease now, and deletes the entries on it in one commit. ErrLeaseNotFound
	// means that it had ended already. Another process may revoke a lease only when nothing that
	// relies on the lease can work any more.
	Revoke(ctx context.Context, id LeaseID) error

	// Capabilities returns what the store can do. The result never changes while the store is
	// open.
	Capabilities() Capabilities

	// Close ends every watch and releases the driver's resources. It revokes no lease. Later
	// calls return ErrClosed; a second Close returns nil.
	Close() error
}

// Capabilities describes what a store can do. If the store lacks a capability that elections
// need, tenure.Join fails.
type Capabilities struct {
	// Name is the kind of store, for messages: "memory", "sqlite", "etcd".
	Name string
	// MultiKey: a transaction may touch several keys.
	MultiKey bool
	// ForeignLease: a Put may name a lease that another process holds.
	ForeignLease bool
	// ForeignRevoke: Revoke may name a lease that another handle was granted. So the leadership
	// of a process that has died can end before its TTL.
	ForeignRevoke bool
	// EveryChange: Watch yields every change. Otherwise it may yield only the last of several
	// changes of a key. It always yields that one, even if the key was put and deleted in
	// between.
	EveryChange bool
	// VisibleEarly: List, Watch and a refused Commit may show a commit that has not reached the
	// replicas yet, so a failover can still lose it. A commit that writes is acknowledged to its
	// sender only when it and all earlier commits survive a failover. A member therefore confirms
	// a seat with a write of its own before its term begins.
	VisibleEarly bool
	// Forgetful: a failover can lose an acknowledged commit, and other commits can follow before a
	// member notices the loss. It follows the settings of the servers, so it can change while a member runs.
	Forgetful bool
	// FailoverWait: after a failover, an election without a leader waits for its TTL, because the new
	// primary may lack the last commits. It is only for warnings.
	FailoverWait bool
	// MaxOps is the largest number of conditions, of writes and of reads in one transaction.
	// MaxValue is the largest size of a value, in bytes. Zero means no limit.
	MaxOps, MaxValue int
	// MaxTotal is the size of the whole store, in bytes, including its own bookkeeping. Members keep
	// shorter histories in a small store, and the store may delete old terms and old runs of jobs
	// to make room; see package regstore. Zero means that the driver sets no limit.
	MaxTotal int
	// MinTTL is the shortest TTL that Grant gives. It raises shorter ones.
	MinTTL time.Duration
	// PowerLoss says what the store loses when its host loses power, for people who choose a
	// store.
	PowerLoss string

	// prefix is that of a Sub. Wrappers pass Capabilities on, so Path finds it even if they lack Unwrap.
	prefix string
}

// Errors of the contract. Drivers join the original error to one of them.
var (
	// ErrConflict: the transaction was given up because of others, and had no effect.
	ErrConflict = errors.New("store: conflict")
	// ErrLeaseNotFound: the lease has ended, or never existed.
	ErrLeaseNotFound = errors.New("store: lease not found")
	// ErrCompacted: the history that a watch needs is gone.
	ErrCompacted = errors.New("store: compacted")
	// ErrUnavailable: the store did not answer, so the outcome is unknown.
	ErrUnavailable = errors.New("store: unavailable")
	// ErrUnsupported: the store cannot do this.
	ErrUnsupported = errors.New("store: unsupported")
	// ErrTooLarge: a value or a transaction exceeds a limit of the store.
	ErrTooLarge = errors.New("store: too large")
	// ErrInvalid: the request breaks a rule of the contract.
	ErrInvalid = errors.New("store: invalid")
	// ErrDenied: the store refuses this client, because of its identity or its rights. The
	// request had no effect. The same request may succeed later, because passwords and rights
	// change.
	ErrDenied = errors.New("store: denied")
	// ErrWentBack: the store has lost commits that it had acknowledged, because it was restored
	// from a backup, emptied, or failed over. It comes with ErrUnavailable, for as long as a
	// leader from before the loss may still work.
	ErrWentBack = errors.New("store: went back to an older state")
	// ErrClosed: this handle on the store was closed.
	ErrClosed = errors.New("store: closed")
)

// CondKind is the kind of a condition.
type CondKind uint8

// The kinds of conditions; see Absent, Exists and ModifiedAt.
const (
	CondAbsent CondKind = iota + 1
	CondExists
	CondModifiedAt
)

// Cond is one condition of a transaction.
type Cond struct {
	Kind     CondKind
	Key      string
	Revision Revision // CondModifiedAt only
}

// Absent holds if the key does not exist.
func Absent(key string) Cond { return Cond{Kind: CondAbsent, Key: key} }

// Exists holds if the key exists.
func Exists(key string) Cond { return Cond{Kind: CondExists, Key: key} }

// ModifiedAt holds if the key exists and its last Put was at rev.
func ModifiedAt(key string, rev Revision) Cond {
	return Cond{Kind: CondModifiedAt, Key: key, Revision: rev}
}

// Holds reports whether the condition holds for the entry of its key. e is nil if the key does
// not exist.
func (c Cond) Holds(e *Entry) bool {
	switch c.Kind {
	case CondAbsent:
		return e == nil
	case CondExists:
		return e != nil
	default:
		return e != nil && e.Modified == c.Revision
	}
}

// String describes the condition.
func (c Cond) String() string {
	switch c.Kind {
	case CondAbsent:
		return fmt.Sprintf("key %q is absent", c.Key)
	case CondExists:
		return fmt.Sprintf("key %q exists", c.Key)
	case CondModifiedAt:
		return fmt.Sprintf("key %q was modified last at %d", c.Key, c.Revision)
	default:
		return fmt.Sprintf("condition of unknown kind %d on key %q", c.Kind, c.Key)
	}
}

// Op is one write of a transaction.
type Op struct {
	Delete bool
	Key    string
	Value  []byte
	Lease  LeaseID
}

// Put writes value under key, on lease. NoLease means on none. The lease may belong to another
// process.
func Put(key string, value []byte, lease LeaseID) Op {
	return Op{Key: key, Value: value, Lease: lease}
}

// Delete removes key. If the key does not exist, it does nothing.
func Delete(key string) Op { return Op{Delete: true, Key: key} }

// Tx is one transaction: if every condition in If holds, Then is written; otherwise the keys of
// Else are read.
type Tx struct {
	If   []Cond
	Then []Op
	Else []string
}

// Under returns tx with prefix before each of its keys.
func (tx Tx) Under(prefix string) Tx {
	var under Tx
	for _, c := range tx.If {
		c.Key = prefix + c.Key
		under.If = append(under.If, c)
	}
	for _, op := range tx.Then {
		op.Key = prefix + op.Key
		under.Then = append(under.Then, op)
	}
	for _, key := range tx.Else {
		under.Else = append(under.Else, prefix+key)
	}
	return under
}

// Result is the outcome of a Commit.
type Result struct {
	// Committed: the conditions held, and Then took effect.
	Committed bool
	// Revision is that of the writes. If tx was refused, it is a revision at which Entries were
	// read. If tx was committed but changed nothing, it is the present one.
	Revision Revision
	// Entries are the existing entries of Else, if tx was refused.
	Entries []Entry
}

// Entry returns the entry of a key in Else, or nil.
func (r *Result) Entry(key string) *Entry {
	for i := range r.Entries {
		if r.Entries[i].Key == key {
			return &r.Entries[i]
		}
	}
	return nil
}

// Query selects the entries of Keys and all entries under Prefixes. The zero Query selects
// nothing; the empty prefix selects everything.
type Query struct {
	Keys     []string
	Prefixes []string
}

// Keys selects the named keys.
func Keys(keys ...string) Query { return Query{Keys: keys} }

// Prefix selects all keys under the given prefixes.
func Prefix(prefixes ...string) Query { return Query{Prefixes: prefixes} }

// Selects reports whether q selects key.
func (q Query) Selects(key string) bool {
	return slices.Contains(q.Keys, key) ||
		slices.ContainsFunc(q.Prefixes, func(p string) bool { return strings.HasPrefix(key, p) })
}

// Listing is the answer to a Query.
type Listing struct {
	Revision Revision // at which Entries were read
	Entries  []Entry  // sorted by key
}

// Entry returns the entry of key, or nil.
func (l *Listing) Entry(key string) *Entry {
	i, ok := slices.BinarySearchFunc(l.Entries, key, func(e Entry, key string) int { return strings.Compare(e.Key, key) })
	if !ok {
		return nil
	}
	return &l.Entries[i]
}

// Event is one change of one key.
type Event struct {
	// Deleted: the key was deleted. Entry then has only Key, and the revision of the deletion
	// in Modified.
	Deleted bool
	Entry   Entry
}

// Changes is one step of a watch; see Store.Watch.
type Changes struct {
	Revision Revision
	Events   []Event
}

// MaxKey is the longest key, in bytes, that every driver takes. It includes the prefixes of all
// Sub around the store.
const MaxKey = 8 << 10

// Validate returns [ErrInvalid] if tx breaks a rule of the contract, and [ErrTooLarge] if it
// exceeds MaxKey or the limits in c. Every driver calls it first.
func (tx Tx) Validate(c Capabilities) error {
	if max(len(tx.If), len(tx.Then), len(tx.Else)) > c.MaxOps && c.MaxOps > 0 {
		return fmt.Errorf("%w: transaction of %d conditions, %d writes and %d reads; %s takes %d of each",
			ErrTooLarge, len(tx.If), len(tx.Then), len(tx.Else), c.Name, c.MaxOps)
	}
	for _, cond := range tx.If {
		if cond.Kind < CondAbsent || cond.Kind > CondModifiedAt {
			return fmt.Errorf("%w: condition of unknown kind %d on key %q", ErrInvalid, cond.Kind, cond.Key)
		}
		if err := validateKey(cond.Key); err != nil {
			return err
		}
	}
	written := make(map[string]bool, len(tx.Then))
	for _, op := range tx.Then {
		if err := validateKey(op.Key); err != nil {
			return err
		}
		if len(op.Value) > c.MaxValue && c.MaxValue > 0 {
			return fmt.Errorf("%w: value of %d bytes under key %q; %s takes %d",
				ErrTooLarge, len(op.Value), op.Key, c.Name, c.MaxValue)
		}
		if written[op.Key] {
			return fmt.Errorf("%w: key %q is written twice in one transaction", ErrInvalid, op.Key)
		}
		written[op.Key] = true
	}
	for _, key := range tx.Else {
		if err := validateKey(key); err != nil {
			return err
		}
	}
	return nil
}

func validateKey(key string) error {
	switch {
	case key == "":
		return fmt.Errorf("%w: empty key", ErrInvalid)
	case len(key) > MaxKey:
		return fmt.Errorf("%w: key of %d bytes; the limit is %d", ErrTooLarge, len(key), MaxKey)
	case strings.IndexByte(key, 0) >= 0:
		return fmt.Errorf("%w: key %q has a NUL byte", ErrInvalid, key)
	}
	return nil
}
