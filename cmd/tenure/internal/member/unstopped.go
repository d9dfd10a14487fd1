//go:build unix

package member

// SetUnstopped reports that work of this host has not stopped, and why. An empty reason withdraws the report. The election may also be
// GROUP/SHARD, or the name of a job. SetUnstopped never blocks, and is safe for concurrent use.
func (p *Process) SetUnstopped(election, reason string) {}
