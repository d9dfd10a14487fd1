//go:build unix && !linux

package guard

// parent shows nothing here: the guard learns of its parent's death from the socket.
type parent struct{}

func watchParent() parent { return parent{} }

func (parent) killed() bool { return false }
