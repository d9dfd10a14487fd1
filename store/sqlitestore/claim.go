package sqlitestore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/internal/host/kernel"
	"github.com/tenure-go/tenure/store"
)

// SQLite's locks and shared memory work only within one mount on one kernel. Two hosts that use a file over the network each elect their
// own leader, and corrupt the file. Refusing such file systems won't do, because one host alone can use them, and Docker Desktop and gVisor
// show local directories as FUSE or 9p. So one mount at a time claims the database. The file -host names that mount, whose handles rewrite
// it every second.
//
//	Open finds                       and then
//	no claim                         creates it with O_EXCL, which only one mount can do
//	its own mount's claim            shares it
//	another mount's claim            watches it for claimSilence, and is refused if it changes and stays
//	a claim that does not change     overwrites it as "pending", because that mount has crashed or is cut off
//	its own mount's pending claim    waits for claimTrust, and goes on unless a rival has overwritten it
//
// Each handle holds a shared lock on the file -users. The one that closes last removes the claim, so that the next mount need not wait.
// Under gVisor, every run is a new mount.
//
// Invariants:
//
//   - A transaction begins only within claimTrust of the start of a read that showed our claim, and a mount that takes over waits that
//     long. This holds even if our writes of the claim fail.
//   - A handle that has lost the claim never touches the database again. Its caches may be stale.
//   - A takeover ends no lease early, so a leader on the old mount has stopped before the new one elects; see dating.go.
//
// A process that is frozen for several seconds between a check and its next write can still write once.

const (
	hostSuffix  = "-host"
	usersSuffix = "-users"

	claimPeriod  = time.Second
	claimTrust   = 2 * claimPeriod
	claimSilence = 5 * claimPeriod
	claimPoll    = 100 * time.Millisecond
	// claimSize is the length of every claim. It never changes, because network file systems cache the sizes of files.
	claimSize = 256

	held, pending = "held", "pending"
)

// mount identifies a mounted file system. It is the same in all containers that share the mount.
type mount struct {
	// A container may have its own boot ID, and the kernel's ID may be unavailable. So a match of either one is enough.
	boot, kernel string
	device       string
}

func (m mount) same(other mount) bool {
	return m.device == other.device && (m.boot == other.boot || m.kernel != "" && m.kernel == other.kernel)
}

// claim is a handle's part in its mount's claim. It is nil for a local file and for a read-only handle.
type claim struct {
	s      *Store
	system string // the type of the file system
	mount  mount

	users     *os.File
	confirmed atomic.Int64 // when the last read began that showed our claim, by s.clock
	lost      atomic.Bool
}

// newClaim returns nil if the database is on a local file system.
func newClaim(s *Store) *claim {
	dir := filepath.Dir(s.path)
	system := networkSystem(dir)
	if system == "" {
		return nil
	}
	boot, _, _ := strings.Cut(s.clock.id(), " ") // the rest names the time namespace
	return &claim{s: s, system: system, mount: mount{boot, kernel.ID(), deviceOf(dir)}}
}

// sighting is the result of reading the claim.
type sighting struct {
	text    string // empty if the file is missing or empty
	own     bool
	pending bool
}

func (c *claim) read() (sighting, error) {
	f, err := c.s.openSide(hostSuffix, os.O_RDONLY)
	if err != nil {
		return sighting{}, err
	}
	text, err := io.ReadAll(io.LimitReader(f, claimSize))
	seen := sighting{text: string(text)}
	if words := strings.Split(seen.text, "\n"); len(words) > 4 {
		seen.own, seen.pending = c.mount.same(mount{words[0], words[1], words[2]}), words[3] == pending
	}
	return seen, errors.Join(err, f.Close())
}

// write overwrites the claim. Each call opens and closes the file, because only then must a network file system update its caches.
func (c *claim) write(state string) error {
	f, err := c.s.openSide(hostSuffix, os.O_WRONLY)
	if err != nil {
		return err
	}
	return c.fill(f, state)
}

// create makes the claim, unless one exists.
func (c *claim) create() error {
	f, err := c.createFile(hostSuffix)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return c.fill(f, held)
}

func (c *claim) createFile(suffix string) (*os.File, error) {
	db, _ := os.Stat(c.s.path) // nil for a new database, which is created only after the claim
	return c.s.createSide(suffix, db)
}

func (c *claim) fill(f *os.File, state string) error {
	text := strings.Join([]string{c.mount.boot, c.mount.kernel, c.mount.device, state, rand.Text()}, "\n")
	_, err := fmt.Fprintf(f, "%-*s\n", claimSize-1, text)
	return errors.Join(err, f.Close())
}

// acquire waits until the claim belongs to our mount, and keeps renewing it until the store is closed.
func (c *claim) acquire(ctx context.Context) error {
	if _, ok := stranded.Load(c.key()); ok {
		return c.takenOver()
	}
	if f, err := c.createFile(usersSuffix); err == nil {
		_ = f.Close() // nothing was written
	} else if !errors.Is(err, fs.ErrExist) {
		return c.failed(err)
	}
	var err error
	c.users, err = c.s.openSide(usersSuffix, os.O_RDWR)
	if err != nil {
		return c.failed(err)
	}
	for joined := false; !joined; {
		if err := c.await(ctx); err != nil {
			return c.failed(err)
		}
		if joined, err = c.join(ctx); err != nil {
			return c.failed(err)
		}
	}
	c.s.running.Go(func() {
		for c.s.wait(context.Background(), claimPeriod) == nil && !c.lost.Load() {
			_ = c.renew() // transactions call check, which reports whatever matters
		}
	})
	return nil
}

// await returns when the claim names our mount.
func (c *claim) await(ctx context.Context) error {
	var (
		first   sighting      // another mount's claim
		since   time.Duration // when we had read it; 0 if we are not watching one
		changed bool
	)
	for tried := false; ; {
		began := c.s.clock.now()
		seen, err := c.read()
		switch {
		case gone(err):
			since, changed = 0, false
			if err := c.create(); err != nil {
				return err
			}
			if !tried { // later attempts pause, in case a cache keeps showing the wrong state
				tried = true
				continue
			}
		case err != nil:
			return err
		case seen.own:
			return nil
		case since == 0:
			first, since = seen, c.s.clock.now()
		case began-since < claimSilence:
			changed = changed || seen != first // keep watching: a short run may end soon
		case changed || seen != first:
			return c.inUse()
		default:
			since = 0
			if err := c.write(pending); err != nil && !gone(err) {
				return err
			}
			continue
		}
		if err := c.s.wait(ctx, claimPoll); changed && errors.Is(err, context.DeadlineExceeded) {
			return c.inUse()
		} else if err != nil {
			return err
		}
	}
}

// join registers the handle as a user of its mount's claim. It returns false if the claim was removed or overwritten in the meantime.
func (c *claim) join(ctx context.Context) (joined bool, err error) {
	for !lockShared(c.users) { // the last user is removing the claim
		if err := c.s.wait(ctx, pauseMax); err != nil {
			return false, err
		}
	}
	for waited := false; ; waited = true {
		began := c.s.clock.now()
		seen, err := c.read()
		switch {
		case err != nil && !gone(err):
			return false, err
		case !seen.own:
			unlockFile(c.users) // NFS shows the lock to other hosts, and it would keep them from removing their claim
			return false, nil
		case !seen.pending:
			c.confirmed.Store(int64(began))
			return true, nil
		case waited:
			c.confirmed.Store(int64(began))
			return true, c.write(held)
		}
		if err := c.s.wait(ctx, claimTrust); err != nil {
			return false, err
		}
	}
}

// age returns the time since the claim was last known to be ours.
func (c *claim) age() time.Duration { return c.s.clock.now() - time.Duration(c.confirmed.Load()) }

// check returns an error unless the handle may use the database now.
func (c *claim) check() error {
	if c == nil || !c.lost.Load() && c.age() < claimTrust {
		return nil
	}
	return c.failed(c.confirm())
}

// confirm reads the claim, and returns an error unless it is ours.
func (c *claim) confirm() error {
	for restored := false; !c.lost.Load(); restored = true {
		began := c.s.clock.now()
		seen, err := c.read()
		switch {
		case err != nil && (restored || !gone(err)):
			return err
		case seen.own:
			c.confirmed.Store(int64(began))
			return nil
		case seen.text != "" || c.mayHaveMissedTakeover():
			c.lost.Store(true)
		case restored:
			return errors.New("another process is rewriting the file " + hostSuffix)
		case err != nil: // somebody has cleaned up the directory
			err = c.create()
		default:
			err = c.write(held)
		}
		if err != nil && !c.lost.Load() {
			return err
		}
	}
	return c.takenOver()
}

func (c *claim) takenOver() error {
	return fmt.Errorf("%w: sqlite file %s: another host or mount has taken it over while this process could not reach it on %s; "+
		"restart this process, and use a database server for several hosts", store.ErrUnsupported, c.s.path, c.system)
}

// mayHaveMissedTakeover reports whether a missing claim may mean that another mount has come and gone.
func (c *claim) mayHaveMissedTakeover() bool {
	_, err := os.Stat(c.s.path)
	return err == nil && c.age() >= claimSilence
}

func (c *claim) renew() error {
	if err := c.confirm(); err != nil || c.age() >= claimTrust { // after a slow read, the write might overwrite a takeover
		return err
	}
	return c.write(held)
}

// stranded holds the keys of the databases to which this process has connections that it cannot close. SQLite would share their stale
// WAL index with any new connection, so the process cannot open these databases again.
var stranded sync.Map

func (c *claim) key() [2]any { return [2]any{c.s.path, c.mount} }

// forbidsClose reports whether a connection must be left open until the process ends. Closing it would copy our outdated WAL into a
// database that another mount has taken over.
func (c *claim) forbidsClose() bool {
	if c.check() == nil || !c.lost.Load() {
		return false
	}
	stranded.Store(c.key(), true)
	return true
}

// release removes the claim if no other handle of this mount uses it. The handle's connections must be closed.
func (c *claim) release() {
	if c == nil || c.users == nil {
		return
	}
	defer func() { _ = c.users.Close() }() // nothing was written
	unlockFile(c.users)
	if !lockExclusive(c.users) {
		return
	}
	// A pending claim stays, because the previous mount may not have noticed it yet.
	if seen, err := c.read(); err == nil && seen.own && !seen.pending {
		_ = os.Remove(c.s.path + hostSuffix) // otherwise the next mount waits
	}
}

func (c *claim) inUse() error {
	return fmt.Errorf("%w: sqlite file %s: another host or mount is using it over %s, and each would elect its own leader; "+
		"use a database server for several hosts, or stop the other one", store.ErrUnsupported, c.s.path, c.system)
}

func (c *claim) failed(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: sqlite file %s: %s%w", ErrUnusable, c.s.path, notWritten, err)
	}
	return c.s.fail(err)
}

// gone reports whether err means that a file was removed. NFS returns ESTALE if another host did that.
func gone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESTALE) }
