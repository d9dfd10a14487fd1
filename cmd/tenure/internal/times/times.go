// Package times holds the lease settings in which the tenure command differs from a program. A program needs seconds to clean up before it
// exits. The command's guard kills late work instead, so the command can replace a failed host sooner.
package times

import (
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/late"
)

// TTL is the default of --ttl for an election.
const TTL = 10 * time.Second

// Of returns opts, which must have a TTL, with the margin of the command. Such a member never exits, which would not stop its children.
func Of(opts tenure.Options) tenure.Options {
	opts.Margin, opts.NeverExit = late.ShortMargin(opts.TTL), true
	return opts
}
