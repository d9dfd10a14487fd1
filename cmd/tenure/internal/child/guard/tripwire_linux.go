package guard

import (
	"slices"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// If the parent and the guard are killed together, only the kernel is left to end the command. A tripwire makes it do so. See "Tripwires"
// in the package comment.

// A tripwire covers one process group. The command of a Guard gets maxWires. In a Pool, each command gets pooledWires until this process
// holds manyWires, and only one after that.
const maxWires, pooledWires, manyWires = 8, 4, 512

// openWires counts the wires that newTripwires has made, and that are still open.
var openWires atomic.Int64

// tripwires holds the tripwires of one command. The zero value has none.
type tripwires struct {
	fds     []int         // two for each wire
	counted bool          // they are included in openWires
	armed   [maxWires]int // the process group of each wire, or 0; only the guard sets it
}

// newTripwires returns unarmed wires for a new command. It returns fewer or none if descriptors are scarce, so that all wires together take
// at most a quarter of the limit.
func newTripwires(single bool) tripwires {
	var limit unix.Rlimit
	_ = unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) // after an error, there is no room
	room := int64(min(limit.Cur, 1<<30) / 8)       //nolint:gosec // it is at most 1<<27
	want := maxWires
	if !single {
		want = pooledWires
	}
	if openWires.Load() >= min(manyWires, room/4) {
		want = 1
	}
	w := tripwires{counted: true}
	for ; want > 0 && openWires.Load() < room; want-- {
		ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			break
		}
		openWires.Add(1)
		w.fds = append(w.fds, ends[:]...)
	}
	return w
}

// receivedTripwires returns the wires that the parent has sent, and closes those that cannot work on this system.
func receivedTripwires(files []uintptr) tripwires {
	var w tripwires
	for ends := range slices.Chunk(files, 2) {
		// Set O_ASYNC while there is no owner, because a sandbox may report the current state as an event.
		if len(ends) == 2 && len(w.fds) < 2*maxWires && setAll(ends, unix.F_SETSIG, int(unix.SIGKILL)) && setAll(ends, unix.F_SETFL, unix.O_ASYNC) {
			w.fds = append(w.fds, int(ends[0]), int(ends[1]))
		} else {
			closeAll(ends)
		}
	}
	return w
}

// setAll calls fcntl for each descriptor, and reports whether all calls have succeeded.
func setAll[FD int | uintptr](fds []FD, op, value int) bool {
	ok := true
	for _, fd := range fds {
		_, err := unix.FcntlInt(uintptr(fd), op, value)
		ok = ok && err == nil
	}
	return ok
}

// aim arms a wire for the group of each process, in order, as long as there are wires. It first frees the wires of all other groups.
func (w *tripwires) aim(all []descendant) {
	armed := w.armed[:len(w.fds)/2]
	for i, pgid := range armed {
		if pgid != 0 && !inGroup(all, pgid) {
			w.set(i, 0)
		}
	}
	for _, d := range all {
		if free := slices.Index(armed, 0); free >= 0 && !slices.Contains(armed, d.pgid) && !slices.Contains(ownNumbers(), d.pgid) {
			w.set(free, d.pgid)
		}
	}
}

// set makes a group the owner of a wire, or nobody if pgid is 0.
func (w *tripwires) set(wire, pgid int) {
	w.armed[wire] = pgid
	setAll(w.fds[2*wire:][:2], unix.F_SETOWN, -pgid) // it fails if the group has ended
}

// close disarms and closes the wires. Call it when the command is gone. A wire may then still be aimed at a daemon that is allowed to stay.
func (w *tripwires) close() {
	setAll(w.fds, unix.F_SETOWN, 0)
	for _, fd := range w.fds {
		_ = unix.Close(fd)
	}
	if w.counted {
		openWires.Add(-int64(len(w.fds) / 2))
	}
	*w = tripwires{}
}
