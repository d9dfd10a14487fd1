package sqlitestore

import (
	"context"
	"database/sql/driver"
	"fmt"
	"math/rand/v2"
	"os"
	"time"

	"github.com/tenure-go/tenure/store"
)

// With Options.EndWithProcess, a lease ends as soon as the kernel shows that the process that
// holds it is dead. The process locks one byte of a file beside the database, the holders' file,
// before it writes its first lease. The kernel drops the lock when no process has the descriptor
// any more. Others look for the lock when a descriptor of the file was closed, and once a
// second.
//
// An open file that was removed keeps its inode. So a lock that is missing in the file with the
// recorded inode proves the death, and a file with another inode proves nothing.

const (
	holdersSuffix = "-holders"

	createHolders = `CREATE TABLE IF NOT EXISTS holders (
	lease INTEGER PRIMARY KEY,
	file  TEXT    NOT NULL, -- the holders' file
	byte  INTEGER NOT NULL  -- that the holder has locked
) WITHOUT ROWID`
	forgetHolders = "DELETE FROM holders WHERE lease NOT IN (SELECT id FROM leases)"
	countHolders  = "SELECT count(*) FROM sqlite_schema WHERE name = 'holders'"
	selectHolders = "SELECT id, file, byte FROM holders JOIN leases ON lease = id"
)

// holding is a lock of this process.
type holding struct {
	file *os.File // never closed, because that would end the leases
	id   string   // of the file
	byte int64
}

// HolderFile returns a descriptor for child processes that work for a leader (exec.Cmd.ExtraFiles).
// The leases of this handle then live until these children have died, too. The caller closes the
// file when the children have started. Without Options.EndWithProcess, and on systems other than
// Linux, it returns [store.ErrUnsupported].
func (s *Store) HolderFile() (*os.File, error) {
	if !s.endWithProcess {
		return nil, fmt.Errorf("%w: sqlite: leases do not end with this process; set Options.EndWithProcess", store.ErrUnsupported)
	}
	h, err := s.hold()
	if err != nil {
		return nil, s.fail(err)
	}
	if h == nil {
		return nil, fmt.Errorf("%w: sqlite: leases cannot end with a process on this system", store.ErrUnsupported)
	}
	return duplicate(h.file)
}

// held records who holds a lease that was just granted.
func (t *txn) held(lease int64, h *holding) error {
	if h == nil {
		return nil
	}
	for _, sql := range []string{createHolders, forgetHolders} {
		if _, err := t.exec(sql); err != nil {
			return err
		}
	}
	_, err := t.exec("INSERT INTO holders VALUES (?, ?, ?)", lease, h.id, h.byte)
	return err
}

// dead returns the leases whose holders are dead.
func (d *deaths) dead(c *conn) (leases []int64, err error) {
	if d == nil {
		return nil, nil
	}
	if n, err := c.number(countHolders); err != nil || n == 0 {
		return nil, err
	}
	err = c.query(func(row []driver.Value) error {
		n := numbers(row)
		if file, _ := row[1].(string); d.unlocked(file, n[2]) {
			leases = append(leases, n[0])
		}
		return nil
	}, selectHolders)
	return leases, err
}

// reviewDeaths ends the leases of dead holders, and returns what watches the holders' file that is
// at the path now. If it fails, the next call does it, or the leases end with their TTL.
func (s *Store) reviewDeaths(ctx context.Context, d *deaths, closed bool) *deaths {
	if s.readOnly {
		return d
	}
	if !d.inPlace(s) {
		d.close()
		d = s.watchDeaths()
	}
	ctx, cancel := context.WithTimeout(ctx, expireTimeout)
	defer cancel()
	if d != nil && s.anyDead(ctx, d, closed) {
		_ = s.endDead(ctx, d)
	}
	return d
}

// anyDead reports whether a holder of a lease is dead. After a closed descriptor it looks several
// times, because the kernel reports that before it drops the locks.
func (s *Store) anyDead(ctx context.Context, d *deaths, closed bool) bool {
	for pause := 200 * time.Microsecond; ; pause *= 2 {
		var leases []int64
		err := s.read(ctx, s.feeder, func(c *conn, _ state) (err error) {
			leases, err = d.dead(c)
			return err
		})
		if err != nil || len(leases) > 0 {
			return err == nil
		}
		if !closed || pause > 50*time.Millisecond || s.wait(ctx, pause) != nil {
			return false
		}
	}
}

// endDead ends the leases of dead holders. All processes with a watch notice a death, and one of
// them is enough, so each waits for a moment of its own.
func (s *Store) endDead(ctx context.Context, d *deaths) error {
	if err := s.wait(ctx, rand.N(spread/2)); err != nil {
		return err
	}
	return s.write(ctx, func(t *txn) error {
		leases, err := d.dead(t.conn)
		for _, id := range leases {
			if err == nil {
				err = t.end(id)
			}
		}
		return err
	})
}

// wait returns after d, or with an error if the store is closed or ctx has ended.
func (s *Store) wait(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	case <-s.done:
	}
	return s.open(ctx)
}
