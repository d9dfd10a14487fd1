package cluster

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"time"
	"unicode/utf8"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/store"
)

// Limits for names, keys and values.
const (
	// MaxName is the longest name of a cluster or ID of a node, in bytes.
	MaxName = 256
	// MaxKey is the longest key of a node's state, in bytes.
	MaxKey = 1 << 10
	// MaxValue is the longest value of a node's state, in bytes.
	MaxValue = 512 << 10
	// MaxRecord limits the endpoint, version and tags of a node together, in bytes.
	MaxRecord = 64 << 10
)

// DefaultTick is the default of Options.Tick.
const DefaultTick = time.Second

// LeaderRoutine is called on each tick while the node leads. t is the term in which it leads.
// The context ends as soon as the node loses or gives up the leadership. The routine must then
// return.
type LeaderRoutine func(ctx context.Context, t tenure.Term) error

// FollowerRoutine is called on each tick while the node is a follower. The context ends as soon
// as the node is elected. The routine must then return.
type FollowerRoutine func(ctx context.Context) error

// Options are the settings of a node. The zero value works.
type Options struct {
	// Endpoint is the address at which others reach the node, such as "10.0.0.1:80". It may be
	// empty.
	Endpoint string
	// Version and Tags are shown to others. This package does not use them.
	Version string
	Tags    map[string]string

	// Leader and Follower are the routines of the two roles. Either may be nil. A routine is
	// called when its role begins, and then every Tick, counted from the start of the last
	// call. A call that takes longer than the Tick delays the next one, so no two calls
	// overlap. An error or a panic is reported (Trace.Routine), and the next call is delayed.
	// The delay doubles with each further failure, up to a minute or the Tick, whichever is
	// longer.
	Leader   LeaderRoutine
	Follower FollowerRoutine
	// Tick is the time between two calls of a routine. Default 1 s. If another node has a
	// different Tick, Trace.TickDiffers reports it.
	Tick time.Duration
	// DrainTimeout is how long a routine may take to return after its context was cancelled. If
	// it takes longer, Trace.Overrun reports it. Default 30 s.
	DrainTimeout time.Duration

	// TTL is how long the store keeps the leadership of a node that no longer renews it.
	// Default 15 s, or the shortest TTL of the store if that is longer. See tenure.Options.
	TTL time.Duration
	// NodeTTL is how long the store keeps the record and the state of a node that no longer renews them.
	// Default 4/5 of the TTL, or the shortest TTL of the store if that is longer. The default is shorter than
	// the TTL so that a dead leader has usually left the list of nodes when its successor begins.
	NodeTTL time.Duration
	// Heartbeat is the time between two renewals of the leadership and of the node's record. The default
	// follows from each TTL. See tenure.Options.
	Heartbeat time.Duration
	// PeerListen, PeerAdvertise and PeerTimeout are as in tenure.Options, and apply only to the leadership. A failed node stays in the list
	// of nodes for the NodeTTL.
	PeerListen    string
	PeerAdvertise string
	PeerTimeout   time.Duration
	// Drift and Margin are as in tenure.Options, and apply to the TTL.
	Drift  float64
	Margin time.Duration
	// NeverExit is as in tenure.Options. By default, the process exits if the leader's routine still runs when another node is about to lead.
	NeverExit bool

	// Campaign has the options with which the node competes for the leadership. If a condition fails (If,
	// Confirm), the node backs off and competes again. ExitIfLate applies to the leader's routine, with the
	// DrainTimeout. A new node counts as healthy until Campaign.Health has failed for a TTL.
	Campaign tenure.CampaignOptions
	// NeverLead keeps the node out of the election, so it never becomes the leader.
	NeverLead bool

	// Logger gets state changes at Info and retries at Debug. The default is as in [tenure.Options].
	Logger *slog.Logger
	// Trace has callbacks for metrics, tests and alerts.
	Trace *Trace
}

func (o Options) withDefaults(caps store.Capabilities) (Options, error) {
	o.Tags = maps.Clone(o.Tags)
	o.Tick = cmp.Or(o.Tick, DefaultTick)
	o.DrainTimeout = cmp.Or(o.DrainTimeout, tenure.DefaultDrainTimeout)
	o.TTL = cmp.Or(o.TTL, max(tenure.DefaultTTL, caps.MinTTL))
	o.NodeTTL = cmp.Or(o.NodeTTL, max(o.TTL*4/5, caps.MinTTL, min(o.TTL, tenure.MinTTL)))
	o.Logger = warn.Logger(o.Logger)
	if o.Trace == nil {
		o.Trace = &Trace{}
	}
	return o, o.validate()
}

func (o Options) validate() error {
	switch {
	case o.Tick < 0:
		return invalid("tick of %v; it must not be negative", o.Tick)
	case o.DrainTimeout < 0:
		return invalid("drain timeout of %v; it must not be negative", o.DrainTimeout)
	case o.Campaign.PreemptAfter < 0:
		return invalid("preemption delay of %v; it must not be negative", o.Campaign.PreemptAfter)
	case !utf8.ValidString(o.Version):
		return invalid("version %q is not UTF-8", o.Version)
	}
	if err := checkRecord(o.Endpoint, o.Version, o.Tags); err != nil {
		return err
	}
	for _, s := range []tenure.Options{o.leadership("", ""), o.membership("")} {
		if _, err := s.Bounds(); err != nil {
			return err
		}
	}
	return nil
}

// membership returns the options of the session that holds the node's record and state.
func (o Options) membership(id string) tenure.Options {
	return tenure.Options{
		ID: id, Endpoint: o.Endpoint, TTL: o.NodeTTL, Heartbeat: min(o.Heartbeat, o.NodeTTL/3), Drift: o.Drift,
		Margin: time.Duration(float64(o.Margin) * float64(o.NodeTTL) / float64(o.TTL)),
		Logger: o.Logger, Trace: o.Trace.Membership,
	}
}

// leadership returns the options of the session with which the node campaigns.
func (o Options) leadership(cluster, id string) tenure.Options {
	return tenure.Options{
		ID: memberID(cluster, id), Endpoint: o.Endpoint, TTL: o.TTL, Heartbeat: o.Heartbeat, Drift: o.Drift, Margin: o.Margin, NeverExit: o.NeverExit,
		PeerListen: o.PeerListen, PeerAdvertise: o.PeerAdvertise, PeerTimeout: o.PeerTimeout,
		Logger: o.Logger, Trace: o.Trace.Leadership,
	}
}

func checkRecord(endpoint, version string, tags map[string]string) error {
	size := len(endpoint) + len(version)
	for k, v := range tags {
		if !utf8.ValidString(k) || !utf8.ValidString(v) {
			return invalid("tag %q with value %q is not UTF-8", k, v)
		}
		size += len(k) + len(v)
	}
	if size > MaxRecord {
		return invalid("endpoint, version and tags total %d bytes; the limit is %d, so publish longer values with Put", size, MaxRecord)
	}
	return nil
}

// checkName refuses an invalid name of a cluster, a node or a key.
func checkName(what, n string, limit int) error {
	if err := name.Check(what, n, limit); err != nil {
		return invalid("%w", err)
	}
	return nil
}

func checkKey(key string) error { return checkName("key", key, MaxKey) }

func checkValue(key string, value []byte) error {
	if len(value) > MaxValue {
		return fmt.Errorf("%w: value of %d bytes under key %q; the limit is %d, so store the value elsewhere and publish its location",
			store.ErrTooLarge, len(value), key, MaxValue)
	}
	return nil
}

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %w", tenure.ErrInvalid, fmt.Errorf(format, args...))
}
