//go:build unix

package run

import (
	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/reaper"
)

// useLockFile applies --lock-file. A free lock proves only that this process is dead. The kernel kills a whole container together
// with its process 1, so only there does that prove the end of CMD, too.
func (r *runner) useLockFile(opts *tenure.Options) {
	const unused = "--lock-file is not used, because %s; if this container is killed, the next leader waits for the --ttl"
	switch {
	case r.flags.lockFile == "":
	case !reaper.IsChild():
		r.Log.Warn("warning", unused, "tenure is not process 1, and CMD could outlive it")
	case r.flags.stop.Given():
		r.Log.Warn("warning", unused, "the work of --stop-cmd could outlive tenure")
	default:
		opts.LockFile, opts.OutlivesProcess = r.flags.lockFile, false
	}
}
