package member

import (
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/peer"
)

// Peers holds the flags for heartbeats between members.
type Peers struct {
	Listen, Advertise string
	Timeout           time.Duration // check sets it to 0 if Listen is empty
}

func (p *Peers) add(flags *pflag.FlagSet) {
	flags.StringVar(&p.Listen, "peer-listen", "", "`IP[:PORT]` for heartbeats between members, over UDP")
	flags.StringVar(&p.Advertise, "peer-advertise", "", "`IP[:PORT]` at which other members reach --peer-listen, if it differs")
	flags.DurationVar(&p.Timeout, "peer-timeout", peer.DefaultTimeout, "like --ttl, for a member with --peer-listen")
}

// check validates the peer flags. It rejects empty values, so that an unset shell variable can't silently disable peer heartbeats and leave
// only the much longer TTL.
func (p *Peers) check(flags *pflag.FlagSet) error {
	for _, name := range []string{"peer-listen", "peer-advertise", "peer-timeout"} {
		if flags.Changed(name) && p.Listen == "" {
			return fmt.Errorf("--%s needs --peer-listen", name)
		}
	}
	if p.Listen == "" {
		p.Timeout = 0
		return nil
	}
	if p.Timeout < tenure.MinTTL || p.Timeout >= tenure.MaxTTL {
		return fmt.Errorf("invalid --peer-timeout %v: want at least %v, and less than %v", p.Timeout, tenure.MinTTL, tenure.MaxTTL)
	}
	return peer.CheckAddresses(p.Listen, p.Advertise)
}
