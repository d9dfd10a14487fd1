// Package store defines the contract between Tenure and its storage backends. A store is a linearizable key-value store with revisions,
// transactions, watches and leases. The package contains the types, the rules for drivers, and helpers that work with any driver, such as
// Sub and Follow.
//
// To get a [Store], open a driver such as pgstore or sqlitestore. Most programs just pass the Store to package tenure. One opened Store is
// called a "handle". Many handles, in many processes, can share the same data.
//
// # Writing a driver
//
// Implement Store for a system that has multi-key transactions, leases, watches and a store-wide revision, such as etcd. Do the same for
// SQL databases and Redis, where the driver can build those features from transactions or scripts. For other systems that can
// compare-and-swap a single value, such as Kubernetes, NATS, Consul and S3, implement regstore.Registers instead.
//
// A driver only translates calls into requests. It does not log, makes no decisions of its own, and starts goroutines only when it must. It
// retries a request only if the first attempt definitely had no effect. Package storetest has a named test case for each rule below, so a
// driver needs no other tests of its semantics.
//
//   - Revisions form one increasing sequence for the whole store. They never decrease, even after a restart or the deletion of a key. All
//     writes of a transaction have the same revision, and no two transactions share a revision.
//   - Commit and List are linearizable. Watch may lag, but never shows a wrong state.
//   - A lease never expires before its TTL has elapsed, counted from when the last Grant or Renew was sent. It may expire late, but it must
//     expire eventually as long as any handle has a lease or a watch, even if nobody reads its entries. When a lease ends, all its entries
//     are deleted in one commit. A lease may end early for only two reasons: Revoke was called, or the driver is certain that the process
//     holding the lease is dead. A process that is suspended, slow or partitioned is not dead.
//   - A handle that cannot write treats a lease as expired whenever a writer would have expired it, even if no writer is left. List omits
//     the lease's entries, and Watch yields their deletions once. Because nothing was committed, those deletions may repeat the watch's
//     last revision. If the lease is renewed after all, the entries reappear and the watch ends with [ErrCompacted]. This rule does not
//     apply on a replica, which may simply be lagging, or to a handle that has written before.
//   - An entry is attached to the lease named in its last Put, if any.
//   - After a lost reply, the outcome is unknown: the request may have taken effect, or may still do so later. The driver must then return
//     an error other than [ErrConflict], [ErrLeaseNotFound], [ErrInvalid] and [ErrDenied].
//   - A call whose context is already done returns the context's error and has no effect. Context errors are returned unchanged. Every
//     other error wraps both one of this package's errors and its cause. No error contains a secret.
//   - Any handle may attach entries to any live lease. Capabilities.ForeignRevoke says whether a handle may also revoke a lease that was
//     granted to another handle. Whether it may renew such a lease is up to the driver.
//
// One task goes beyond translation: revisions must keep increasing even after the store loses commits through a restore from backup, a wipe
// or a failover. The SQLite, PostgreSQL and etcd drivers get this by wrapping themselves in package store/internal/revisions. That package
// also rejects requests with [ErrWentBack] until every leader from before the loss has stopped. Drivers outside this repository cannot
// import it, but regstore.New includes it.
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

// NoLease marks an entry that has no lease, and so exists until it is deleted.
const NoLease LeaseID = 0

// Lease is the result of a successful Grant.
type Lease struct {
	ID LeaseID
	// TTL is the granted time. It may be longer than requested.
	TTL time.Duration
}

// Entry is one key with its value.
type Entry struct {
	Key      string
	Value    []byte
	Created  Revision // revision of the Put that created the key
	Modified Revision // revision of the last Put
	Lease    LeaseID  // lease named in the last Put, or NoLease
}

// Store is the interface that a driver implements. All methods are safe for concurrent use.
//
// A wrapper around a store, for example one that records metrics, should embed the store and add one method:
//
//	func (w wrapper) Unwrap() store.Store { return w.Store }
//
// That lets [Warning], [Raise], [Now], [AwaitOverdue] and [OnTrouble] reach the driver. [Path], which a term's fencing condition depends on,
// works even without Unwrap, as long as the wrapper returns the Capabilities of the store that it wraps.
type Store interface {
	// Commit applies tx. If every condition holds, all of Then takes effect at one new revision. Otherwise nothing is written, and Result
	// contains the entries named by Else, read at or after the moment when the conditions failed. Then may be empty, to only check the
	// conditions.
	//
	// Conditions are checked first: if one fails, tx is rejected regardless of anything else that is wrong with it. A Put on a lease that
	// has ended fails the whole transaction with ErrLeaseNotFound. ErrConflict means that the store aborted the transaction because of
	// concurrent ones. It did not take effect and never will. The same is true of ErrInvalid and ErrTooLarge, which mean that the
	// transaction breaks a rule or exceeds a limit.
	Commit(ctx context.Context, tx Tx) (Result, error)

	// List returns the entries that q selects, at one revision, sorted by key. It sees every
	// commit that was acknowledged before the call.
	List(ctx context.Context, q Query) (Listing, error)

	// Watch yields the changes under prefix after the given revision, in order. The revision may be in the future. Each Changes holds all
	// events of one revision, in any order. If Capabilities.EveryChange is false, a Changes may instead span several revisions and hold
	// only the last event for each key. A Changes without events means that the watch is alive and has delivered everything up to that
	// revision.
	//
	// The sequence ends with an error: ErrCompacted if the history after the revision is gone (call List again; see Follow), the context's
	// error, ErrClosed, or ErrUnavailable.
	Watch(ctx context.Context, prefix string, after Revision) iter.Seq2[Changes, error]

	// Grant creates a lease with a TTL of at least ttl.
	Grant(ctx context.Context, ttl time.Duration) (Lease, error)

	// Renew resets the lease to its full TTL, and returns that TTL. ErrLeaseNotFound is final: the lease has ended and will not come back.
	Renew(ctx context.Context, id LeaseID) (time.Duration, error)

	// Revoke ends the lease immediately, and deletes its entries in one commit. ErrLeaseNotFound means that the lease had already ended. A
	// process may revoke another process's lease only when all work that relies on the lease has stopped.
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
	// MultiKey reports whether a transaction may touch several keys.
	MultiKey bool
	// ForeignLease reports whether a Put may name a lease that another process holds.
	ForeignLease bool
	// ForeignRevoke reports whether Revoke accepts a lease that was granted to another handle. If so, a dead process's leadership can be
	// ended without waiting for its TTL.
	ForeignRevoke bool
	// EveryChange reports whether Watch yields every change. If false, Watch may coalesce several changes to a key into the last one. The
	// last change is always delivered, even if the key was created and then deleted between two events.
	EveryChange bool
	// VisibleEarly reports whether List, Watch and a rejected Commit may show a commit that has not been replicated yet, and that a
	// failover could still lose. A commit that writes is acknowledged only once it and all earlier commits would survive a failover. So on
	// such a store, a member that sees itself elected confirms that with a write of its own before starting its term.
	VisibleEarly bool
	// Forgetful reports whether a failover can lose an acknowledged commit, and then let further commits succeed before a member notices
	// the loss. The answer depends on server settings, so it can change while a member is running.
	Forgetful bool
	// FailoverWait reports whether, after a failover, an election without a leader must wait one TTL because the new primary may be missing
	// the latest commits. It is used only for warnings.
	FailoverWait bool
	// MaxOps limits the length of each of a transaction's If, Then and Else lists. MaxValue limits the size of a value, in bytes. Zero
	// means no limit.
	MaxOps, MaxValue int
	// MaxTotal is the capacity of the whole store in bytes, including its own bookkeeping. If it is small, members keep shorter histories,
	// and the store may delete old terms and old job runs to make room; see package regstore. Zero means that the driver sets no limit.
	MaxTotal int
	// MinTTL is the shortest TTL that Grant returns. Shorter requests are rounded up to it.
	MinTTL time.Duration
	// PowerLoss describes what data the store loses when its host loses power. It is shown to people who are choosing a store.
	PowerLoss string

	// prefix is the key prefix added by Sub. It is kept here because wrappers forward Capabilities, so Path can find the prefix even
	// through a wrapper that has no Unwrap method.
	prefix string
}

// These are the errors that a Store returns. Drivers wrap one of them together with the underlying error.
var (
	// ErrConflict means that the transaction was aborted because of concurrent ones, and had no effect.
	ErrConflict = errors.New("store: conflict")
	// ErrLeaseNotFound means that the lease has ended or never existed.
	ErrLeaseNotFound = errors.New("store: lease not found")
	// ErrCompacted means that the history that a watch needs is no longer available.
	ErrCompacted = errors.New("store: compacted")
	// ErrUnavailable means that the store did not answer, so the outcome is unknown.
	ErrUnavailable = errors.New("store: unavailable")
	// ErrUnsupported means that the store does not support the operation.
	ErrUnsupported = errors.New("store: unsupported")
	// ErrTooLarge means that a value or a transaction exceeds one of the store's limits.
	ErrTooLarge = errors.New("store: too large")
	// ErrInvalid means that the request breaks a rule of the Store contract.
	ErrInvalid = errors.New("store: invalid")
	// ErrDenied means that the client failed authentication or lacks a permission. The request had no effect. It may succeed later, because
	// passwords and permissions can change.
	ErrDenied = errors.New("store: denied")
	// ErrWentBack means that the store has lost acknowledged commits because it was restored from a backup, wiped, or failed over. It is
	// returned together with ErrUnavailable for as long as a leader from before the loss may still be running.
	ErrWentBack = errors.New("store: went back to an older state")
	// ErrClosed means that Close has been called on this Store.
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
	Revision Revision // used only by CondModifiedAt
}

// Absent returns a condition that holds if the key does not exist.
func Absent(key string) Cond { return Cond{Kind: CondAbsent, Key: key} }

// Exists returns a condition that holds if the key exists.
func Exists(key string) Cond { return Cond{Kind: CondExists, Key: key} }

// ModifiedAt returns a condition that holds if the key exists and its last Put was at rev.
func ModifiedAt(key string, rev Revision) Cond {
	return Cond{Kind: CondModifiedAt, Key: key, Revision: rev}
}

// Holds reports whether the condition is true for e, the current entry for c.Key. e is nil if the key does not exist.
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
		return fmt.Sprintf("key %q was last modified at revision %d", c.Key, c.Revision)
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

// Put returns an Op that writes value under key and attaches the entry to lease, which may be NoLease. The lease may belong to another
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

// Under returns a copy of tx with prefix prepended to every key.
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
	// Committed reports whether the conditions held and Then took effect.
	Committed bool
	// Revision is the revision of the writes. If the conditions failed, it is the revision at which Entries were read. If tx was committed
	// but changed nothing, it is the store's current revision.
	Revision Revision
	// Entries holds the entries for those Else keys that exist. It is set only if the conditions failed.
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
	Revision Revision // the revision at which Entries were read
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
	// Deleted reports whether the key was deleted. If so, Entry contains only Key and Modified, which is the revision of the deletion.
	Deleted bool
	Entry   Entry
}

// Changes is one batch of events from [Store.Watch].
type Changes struct {
	Revision Revision
	Events   []Event
}

// MaxKey is the maximum key length in bytes, which every driver supports. Prefixes added by Sub count toward it.
const MaxKey = 8 << 10

// Validate returns [ErrInvalid] if tx breaks a rule of the contract, and [ErrTooLarge] if it
// exceeds MaxKey or the limits in c. Every driver calls it first.
func (tx Tx) Validate(c Capabilities) error {
	if max(len(tx.If), len(tx.Then), len(tx.Else)) > c.MaxOps && c.MaxOps > 0 {
		return fmt.Errorf("%w: transaction of %d conditions, %d writes and %d reads; %s allows at most %d of each",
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
			return fmt.Errorf("%w: value of %d bytes under key %q; %s allows at most %d bytes",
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
		return fmt.Errorf("%w: key of %d bytes; the limit is %d bytes", ErrTooLarge, len(key), MaxKey)
	case strings.IndexByte(key, 0) >= 0:
		return fmt.Errorf("%w: key %q has a NUL byte", ErrInvalid, key)
	}
	return nil
}
