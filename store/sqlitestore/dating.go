package sqlitestore

import "time"

// Lease expiry times are stored as readings of one clock, whose ID is recorded in the file. After a reboot, or in another container, a
// process may have a different clock. It can interpret the stored times only if its clock is the same or has a known offset:
//
//	the file's clock is       the stored times are
//	this process's clock      used as they are
//	another of this kernel    shifted by the offset between the two time namespaces
//	any other clock           meaningless; the next write takes over the file
//
// A clock's ID consists of the boot ID and the time namespace. Equal IDs prove that two clocks are the same, but different IDs prove
// nothing, because containers can have their own boot IDs. So along with its clock, a process records a kernel ID: the ID that the kernel
// assigns to its internal memory file system at boot, which a container can neither hide nor change. That is stored in a separate table.
//
// To take over ("adopt") the file, a process records its own clock and resets every lease to its full TTL. Processes that were already
// using the file then see a different clock, and apply the same rules. So a takeover never ends a lease early, and locks out no process.

// clockMapping says how to convert between this process's clock and the times stored in the file.
type clockMapping struct {
	known    bool
	adoption int64         // the value of state.adoption when this mapping was computed
	ahead    time.Duration // how far the file's clock is ahead of this process's
	unnamed  bool          // the file doesn't say which kernel its clock belongs to, and this process can record that
}

const (
	selectClocks = "SELECT count(*) FROM sqlite_schema WHERE name = 'clocks'"
	createClocks = `CREATE TABLE IF NOT EXISTS clocks (
	name   TEXT PRIMARY KEY, -- as in state.clock
	kernel TEXT    NOT NULL, -- whose clock it is
	ahead  INTEGER NOT NULL  -- of the kernel's own time since boot
) WITHOUT ROWID`
)

// mapClock updates c.clockMapping unless it is still valid. It must be called inside a transaction.
func (s *Store) mapClock(c *conn, adoption int64) error {
	if c.clockMapping.known && c.clockMapping.adoption == adoption {
		return nil
	}
	c.clockMapping = clockMapping{adoption: adoption}
	row, err := c.first("SELECT clock FROM state")
	if err != nil || row == nil {
		return err
	}
	name, _ := row[0].(string)
	same := name == s.clock.id()
	mine, ahead := s.clock.kernel()
	if mine == "" {
		c.clockMapping.known = same
		return nil
	}
	kernel, others, err := lookupClock(c, name)
	switch {
	case err != nil:
		return err
	case same:
		c.clockMapping.known, c.clockMapping.unnamed = true, kernel != mine || others != ahead
	case kernel == mine:
		c.clockMapping.known, c.clockMapping.ahead = true, others-ahead
	}
	return nil
}

// lookupClock returns the kernel ID and offset that the file records for the named clock. kernel is empty if there is no record.
func lookupClock(c *conn, name string) (kernel string, ahead time.Duration, err error) {
	if n, err := c.number(selectClocks); err != nil || n == 0 {
		return "", 0, err
	}
	row, err := c.first("SELECT kernel, ahead FROM clocks WHERE name = ?", name)
	if err != nil || row == nil {
		return "", 0, err
	}
	kernel, _ = row[0].(string)
	return kernel, time.Duration(numbers(row)[1]), nil
}

// now returns the current time on the clock that the file's leases use.
func (s *Store) now(c *conn) time.Duration { return s.clock.now() + c.clockMapping.ahead }

// adopt switches the file to this process's clock if the stored lease times come from an unknown clock. It also records which kernel the
// clock belongs to, if the file doesn't say. It reports whether it wrote anything.
func (s *Store) adopt(c *conn) (dirty bool, err error) {
	switch {
	case !c.clockMapping.known:
		now := int64(s.clock.now())
		_, err := c.exec("UPDATE state SET clock = ?, adoption = adoption + 1", s.clock.id())
		if err == nil {
			_, err = c.exec("UPDATE leases SET expires = ? + min(ttl, ?)", now, maxTime-now)
		}
		if err != nil {
			return false, err
		}
	case !c.clockMapping.unnamed:
		return false, nil
	}
	return true, s.nameClock(c)
}

// nameClock records the kernel ID and offset of this process's clock, so that processes in other containers can convert its times.
func (s *Store) nameClock(c *conn) error {
	kernel, ahead := s.clock.kernel()
	if kernel == "" {
		return nil
	}
	for _, sql := range []string{createClocks, "DELETE FROM clocks"} {
		if _, err := c.exec(sql); err != nil {
			return err
		}
	}
	_, err := c.exec("INSERT INTO clocks VALUES (?, ?, ?)", s.clock.id(), kernel, int64(ahead))
	return err
}
