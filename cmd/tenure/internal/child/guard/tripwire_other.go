//go:build unix && !linux

package guard

// This system cannot choose the signal of a descriptor's notification, so it has no tripwires.

const maxWires = 0

type tripwires struct{ fds []int }

func newTripwires(bool) tripwires           { return tripwires{} }
func receivedTripwires([]uintptr) tripwires { return tripwires{} }
func (*tripwires) aim([]descendant)         {}
func (*tripwires) close()                   {}
