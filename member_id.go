package tenure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/election/writeorder"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/host/process"
	"github.com/tenure-go/tenure/store"
)

// This file ensures that each member ID has at most one owner, which is the session that wrote the key members/<id>.

// expirySlack returns how long after its TTL a store may take to expire a lease. It grows with the TTL, because a busy store built on
// package regstore checks each lease only a few times per TTL.
func expirySlack(ttl time.Duration) time.Duration { return max(time.Second, ttl/2) }

// awaitID waits until the owner of the member's ID has gone. The owner is usually the session of a crashed process, which ends after its
// TTL. An owner that still exists after that must be alive, so awaitID returns ErrDuplicateMember.
func (m *Member) awaitID(ctx context.Context, owner keyspace.Member) error {
	ttl := min(max(owner.TTL, 0), MaxTTL) // clamp it, because a corrupt record can contain any value
	atMost := ttl + time.Duration(float64(ttl)*m.opts.Drift) + expirySlack(ttl)
	m.duplicateWait(owner, atMost)
	waiting, cancel := context.WithTimeout(ctx, atMost)
	defer cancel()
	key := keyspace.MemberKey(m.opts.ID)
	for batch, err := range store.Follow(waiting, m.st, key, nil) {
		if err != nil {
			if waiting.Err() == nil || ctx.Err() != nil {
				return err
			}
			// The wait timed out. Read the key once more, because the watch could have missed its deletion during an outage.
			alive, err := m.owner(ctx, m.opts.ID)
			if err != nil || alive == nil {
				return err
			}
			return duplicateError{*alive}
		}
		if gone(batch, key) {
			return nil
		}
	}
	return nil
}

// endDeadStarts ends the sessions of dead predecessors, found through the member ID or the lock file, without opening a session itself. It
// implements memberapi.Sessionless.EndDeadStarts.
func (m *Member) endDeadStarts(ctx context.Context) {
	if owner, _ := m.owner(ctx, m.opts.ID); owner != nil && process.Dead(owner.Process) {
		m.endSessionOf(ctx, owner)
	}
	if m.opts.LockFile == "" {
		return
	}
	if lock, err := m.lockFile(ctx); err == nil { // an unusable file is reported later, by Join
		defer lock.Unlock()
		_ = m.endPredecessor(ctx, lock) // if this fails, the session expires after its TTL
	}
}

// endSessionOf revokes the session of a dead process, and reports whether it succeeded.
func (m *Member) endSessionOf(ctx context.Context, owner *keyspace.Member) bool {
	lease, ok := keyspace.LeaseOf(owner.Session)
	if !ok || !m.st.Capabilities().ForeignRevoke {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, m.cleanupTimeout())
	defer cancel()
	if err := m.st.Revoke(ctx, lease); err != nil && !errors.Is(err, store.ErrLeaseNotFound) {
		m.trouble("", "end the session of a dead process", err)
		return false
	}
	return true
}

// gone reports whether a batch shows that the key does not exist, because it was deleted or is missing from the initial listing.
func gone(batch store.Batch, key string) bool {
	for _, ev := range batch.Events {
		if ev.Entry.Key == key {
			return ev.Deleted
		}
	}
	return batch.Listed && batch.Since == 0
}

// owner returns the record of the member instance that owns id. It returns nil if the ID is free, or if we may replace the record.
func (m *Member) owner(ctx context.Context, id string) (*keyspace.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, m.opts.joinTimeout())
	defer cancel()
	key := keyspace.MemberKey(id)
	l, err := m.st.List(ctx, store.Keys(key))
	if err != nil {
		return nil, err
	}
	e := l.Entry(key)
	if e == nil {
		return nil, nil
	}
	owner, err := keyspace.DecodeMember(e.Value)
	if err != nil || m.mayReplace(owner) {
		return nil, err
	}
	return &owner, nil
}

// mayReplace reports whether the record owner is safe to overwrite. It is safe if it was left by an earlier session of this Member, or by a
// failed registration in this process.
func (m *Member) mayReplace(owner keyspace.Member) bool {
	return owner.Instance == m.instance || failedRegistrations.has(registration{owner.Instance, owner.Session})
}

// registration identifies the record that one call of register writes.
type registration struct{ instance, session string }

// failedRegistrations holds this process's most recent failed registrations. A commit that returned an error may still have taken effect,
// and revoking its lease may have failed too. The next Join must not mistake the leftover record for a duplicate member. The list is global
// because a failed Join leaves no Member to hold it.
var failedRegistrations registrations

// keptRegistrations is the capacity of failedRegistrations. A record that is evicted blocks its ID until its lease expires.
const keptRegistrations = 1024

type registrations struct {
	mu   sync.Mutex
	last []registration
}

func (r *registrations) add(one registration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last = append(r.last[max(len(r.last)+1-keptRegistrations, 0):], one)
}

func (r *registrations) has(one registration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Contains(r.last, one)
}

// registered is the result of register.
type registered struct {
	writer  *writeorder.Writer // uses the revision of the member's record to order the session's writes
	refused bool               // the first commit met an earlier owner or a drained host
}

// register writes members/<id> on the new lease. It overwrites an existing record only if mayReplace allows it, and ends the session of an
// owner that is certainly dead. On a drained host, the same commit drains the member.
func (m *Member) register(ctx context.Context, lease store.Lease) (registered, error) {
	key := keyspace.MemberKey(m.opts.ID)
	record := keyspace.NewMember(m.opts.ID, keyspace.SessionID(lease.ID), m.instance, m.opts.Endpoint, lease.TTL)
	if !m.opts.OutlivesProcess {
		record.Process = process.Name()
	}
	record.Host, record.About = m.host, m.about
	cond, put := store.Absent(key), store.Put(key, keyspace.Encode(record), lease.ID)
	var refused store.Result
	var ended string // the session of a dead owner
	for again := false; ; again = true {
		res, err := m.st.Commit(ctx, m.withHostDrain(store.Tx{
			If:   []store.Cond{cond},
			Then: []store.Op{put},
			Else: []string{key},
		}, lease.ID, refused))
		if err != nil {
			return registered{}, err
		}
		if res.Committed {
			return registered{writeorder.New(m.st, put, res.Revision), again}, nil
		}
		refused, cond = res, store.Absent(key)
		e := res.Entry(key)
		if e == nil {
			continue // the owner has just left, or only the host drain condition failed
		}
		switch owner, err := keyspace.DecodeMember(e.Value); {
		case err != nil:
			return registered{}, err
		case m.mayReplace(owner):
			cond = store.ModifiedAt(key, e.Modified)
		case owner.Session != ended && process.Dead(owner.Process) && m.endSessionOf(ctx, &owner):
			ended = owner.Session
		default:
			return registered{}, duplicateError{owner}
		}
	}
}

// duplicateError is an ErrDuplicateMember that names the owner of the ID.
type duplicateError struct{ owner keyspace.Member }

func (e duplicateError) Unwrap() error { return ErrDuplicateMember }

func (e duplicateError) Error() string {
	where := ""
	if e.owner.Endpoint != "" {
		where = " at " + e.owner.Endpoint
	}
	return fmt.Sprintf("%v: %q is alive%s (instance %s); give this member another id, or stop that one",
		ErrDuplicateMember, e.owner.ID, where, e.owner.Instance)
}

// With Options.LockFile, a member locks a file and signs it with its identity. If the next process finds the file signed but
// unlocked, the signer is dead, and its session can be ended without waiting for the TTL. See openFirstSession for the order of the
// steps.

// takeLock sets m.lock if the member has a lock file that it can use.
func (m *Member) takeLock(ctx context.Context) (err error) {
	if m.opts.LockFile == "" {
		return nil
	}
	m.lock, err = m.lockFile(ctx)
	switch {
	case errors.Is(err, process.ErrNoProof):
		m.lockUnusable(err)
	case err != nil:
		return invalid("lock file: %w; specify a file in an existing directory that this process can write to", err)
	}
	return nil
}

func (m *Member) lockFile(ctx context.Context) (*process.Lock, error) {
	return process.TakeLock(ctx, m.opts.LockFile, min(m.opts.TTL/10, time.Second))
}

// endPredecessor ends the session of the process that last signed the lock file, if that process is dead. It looks the lease up in the
// member's record in this store, because the file may previously have been used with a different store.
func (m *Member) endPredecessor(ctx context.Context, lock *process.Lock) error {
	dead, ok := lock.Dead()
	if !ok || checkName("member id", dead.ID) != nil {
		return nil //nolint:nilerr // a file without a valid ID proves nothing
	}
	owner, err := m.owner(ctx, dead.ID)
	if errors.Is(err, ErrCorrupt) {
		return nil // leave the session to expire after its TTL
	}
	if owner != nil && owner.Instance == dead.Instance {
		m.endSessionOf(ctx, owner)
	}
	return err
}

// signLock writes this member's ID and instance into the lock file. With Options.OutlivesProcess it empties the file instead, so that the
// next process does not conclude that the work has stopped.
func (m *Member) signLock() {
	var err error
	if m.opts.OutlivesProcess {
		err = m.lock.Erase()
	} else {
		err = m.lock.Sign(process.Holder{ID: m.opts.ID, Instance: m.instance})
	}
	if err != nil {
		m.lockUnusable(err)
	}
}

// releaseLock is the last step of Close. It erases our identity from the file before unlocking, or the next process would conclude that
// this one has died. If erasing fails, or a function is still running, the file stays locked until the process exits.
func (m *Member) releaseLock() {
	switch {
	case m.lock == nil:
	case m.closeErr != nil || m.lock.Erase() != nil:
		m.lock.Keep()
	default:
		m.lock.Unlock()
	}
}

func (m *Member) lockUnusable(err error) {
	m.notify(func() { m.opts.Logger.Warn("the lock file is not used", "member", m.opts.ID, "error", err) })
	m.trouble("", warn.RequestLockFile, err)
}
