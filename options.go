package tenure

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/peer"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/store"
)

// Limits of arguments and options.
const (
	// MinTTL and MaxTTL bound Options.TTL.
	MinTTL = 100 * time.Millisecond
	MaxTTL = time.Hour
	// MaxName is the longest name of an election or ID of a member, in bytes.
	MaxName = 1 << 10
	// MaxEndpoint is the longest endpoint, in bytes.
	MaxEndpoint = 4 << 10
	// MaxAnnouncement is the longest announcement, in bytes.
	MaxAnnouncement = 64 << 10
	// MaxReason is the maximum length of Reason.By and of Reason.Why, in bytes.
	MaxReason = 1 << 10
)

// Defaults of Options.
const (
	DefaultTTL          = 15 * time.Second
	DefaultDrift        = 0.01
	DefaultDrainTimeout = 30 * time.Second
	DefaultFlapLimit    = 3
)

const (
	minHeartbeat   = 10 * time.Millisecond
	minPeerTimeout = 100 * time.Millisecond
	// shortTTL bounds waits that should not grow with a long TTL.
	shortTTL = 10 * time.Second
)

// Options are the settings of a Member. The zero value works.
type Options struct {
	// ID names the member. No two live members may share one. The default consists of the host name, the process ID and a random suffix.
	ID string
	// Endpoint is the address of this member that observers and clients see when it leads, such
	// as "10.0.0.1:80". It may be empty.
	Endpoint string
	// TTL is how long the store keeps the session of a member that has stopped sending heartbeats, and so how long it takes to notice a
	// crash. It must be between 100 ms and 1 h. The default is 15 s, or the store's minimum TTL if that is longer. Bounds computes the
	// times that follow from it.
	TTL time.Duration
	// Heartbeat is the time between two renewals of the session. With a long TTL and a short heartbeat, a leader survives a store outage
	// that lasts most of the TTL; see Bounds.Outage. It must be between 10 ms and TTL/3. The default is TTL/5 or 2 s, whichever is longer,
	// but no more than TTL/3. With PeerListen, the default is also no more than the PeerTimeout.
	Heartbeat time.Duration
	// PeerListen, if not empty, is the UDP address on which the member exchanges heartbeats with other members: HOST:PORT, or an IP address
	// for any free port. Another member, its deputy, then ends this member's session if those heartbeats stop, so a leader whose host fails
	// is replaced after PeerTimeout instead of the TTL. In exchange, all work must stop by Term.Until, which is then at most a PeerTimeout
	// away. This applies even with OutlivesProcess.
	//
	// Members in the same process may share the address, and are then never each other's deputy. If the store cannot support deputies, the
	// member joins without peers, logs a warning and calls Trace.Trouble.
	PeerListen string
	// PeerAdvertise is the address at which other members reach PeerListen. An IP address alone gets the port
	// of PeerListen. The default is PeerListen. If that is a wildcard such as 0.0.0.0, the default is the
	// host's address, provided that the host has only one.
	PeerAdvertise string
	// PeerTimeout is how long a member with PeerListen may be silent before its deputy ends its session. A member that pauses this long
	// loses its terms, and another member can lead a tenth of this time later. It must be at least 100 ms, and less than the TTL. Default 3
	// s.
	PeerTimeout time.Duration
	// Drift is how much the clock rates of two hosts may differ, as a fraction: the faster clock runs at most 1 + Drift times as fast as
	// the slower one. Default 0.01, at most 0.1.
	Drift float64
	// Margin is the time allowed for work to stop when the leader cannot renew its lease: the term ends this long before the lease can
	// expire. The default is 3.5 s. With a TTL below 15 s or with PeerListen, it is TTL/10 or 1 s, whichever is shorter. Margin + TTL x
	// Drift must not exceed a quarter of the TTL, which leaves enough time to survive one unanswered renewal.
	Margin time.Duration
	// NeverExit lets a function keep running after its term, concurrently with the next leader's. Set it only if every write of the work is
	// fenced.
	//
	// By default, the process exits with code 1 if a function given to Lead, a job or a shard's function still runs when another member is
	// about to lead. After a lost term, the function has Bounds.Stop to return, by default 3.25 s. After a clean end, the member keeps the
	// seat, so only the function of an election ends the process, and only once it counts as hung; see LeadOptions.DrainTimeout. The last
	// log line names the function, and shows its stack. A member of a store in memory never exits.
	NeverExit bool
	// Logger receives problems at the levels Warn and Error, state changes at Info, and retries at Debug. By default, only problems are
	// logged, to slog.Default, with at most five lines of each kind in ten minutes. To turn logging off, set slog.New(slog.DiscardHandler).
	Logger *slog.Logger
	// Trace holds callbacks for metrics, tests and alerts.
	Trace *Trace
	// Health, if not nil, checks whether the member is fit to lead any election. It is called once per Heartbeat, one call at a time. Its
	// context ends after a third of the TTL, and Health must return then, because a call that hangs does not count as a failure until it
	// returns. An error or a panic is a failure. Once Health has been failing for HealthGrace, terms end with ErrUnhealthy, and each seat
	// is handed over when its function has returned. The member takes no seat until a call succeeds.
	//
	// A new member or campaign counts as healthy until its check has been failing for HealthGrace, so it can be elected before any check
	// has succeeded. Short work could run to completion on an unhealthy host within that time. Therefore TryLead, TryCampaign and the jobs
	// of package once begin only after a check has succeeded. TryLead and TryCampaign wait for that until HealthGrace has passed since
	// Join. So a check that monitors the work's progress must succeed before the first run, or the work never begins.
	Health func(context.Context) error
	// HealthGrace is how long the Health checks may fail before the member stops leading.
	// Default: the TTL.
	HealthGrace time.Duration
	// FlapLimit is how many of this member's terms in one election may fail within 5 minutes before it backs off from the election. The
	// first failure beyond the limit causes a backoff of 1 s, and each further one doubles it, up to a minute. A term counts as failed if
	// it was lost, if it ended with ErrUnhealthy, or if its function failed and will be called again. While the member backs off, it takes
	// the seat only if a transfer names it, which also resets the count. Default 3. With a negative limit, the member counts failed terms
	// but never backs off because of them.
	FlapLimit int
	// History makes the member record its terms for View.History. The records stay in the store after all members have left. This costs two
	// extra commits per term, and a third if the work takes a second or more to stop. Elections never wait for these commits. Terms that
	// cannot be written are dropped, and reported to Trace.Trouble. By default, no terms are recorded.
	History bool
	// OutlivesProcess declares that this member's work may keep running after its process has died, for example in a child process that has
	// its own process group.
	//
	// By default, a member that restarts with the same ID on the same host (Linux only) ends the old session immediately, once it has
	// verified that the old process is dead, along with every process in the group that it led. With OutlivesProcess, the new member waits
	// for the old session to expire, even with a LockFile. A deputy can still end the session before its TTL; see PeerListen.
	OutlivesProcess bool
	// LockFile names a file, preferably in the program's data directory, that lets the next process prove that this one has died. That
	// process then ends the old session immediately, even if it has a different ID or runs in a new container. Join creates the file, but
	// not its directory. The member keeps the file locked until Close, so give each member its own file.
	//
	// The proof needs Linux 5.13, a local file system, and the very same file (not a copy) with no reboot in between. Otherwise the old
	// session expires after its TTL. Join fails with ErrInvalid if it cannot open the file. If the member cannot use the file for another
	// reason, it joins without it, logs a warning and calls Trace.Trouble. By default, no file is used.
	LockFile string
	// RefusalLimit, if positive, makes the member give up once the store has been refusing its requests for this long, or for three TTLs if
	// that is longer. The process can then exit and be restarted with new credentials. Typical causes are a changed password or permission,
	// an expired client certificate, or a missing file. An outage does not count, however long it lasts, and a member never gives up while
	// it holds a term.
	//
	// Campaign, Lead, Session and Healthy then return ErrRefused, and the caller should close the member. Join does not wait for the limit,
	// but returns ErrRefused after the first refusal. By default there is no limit: Join returns the store's error, and a member that has
	// joined retries forever. Package service and the tenure command set one minute.
	RefusalLimit time.Duration
}

// CampaignOptions are the settings of one campaign. The zero value works.
type CampaignOptions struct {
	// Priority orders the queue: a candidate goes before all candidates with a lower priority. Default 0. See Member.SetPriority.
	Priority int
	// PreemptAfter, if not zero, lets a candidate with a higher priority take over before this member's function is done. Once the term has
	// lasted for PreemptAfter, it ends with ErrPreempted as soon as such a candidate is waiting. The delay prevents two members whose
	// priorities change from passing leadership back and forth.
	PreemptAfter time.Duration
	// Policy, if not nil, decides which members may lead.
	Policy Policy
	// Health is like Options.Health, but for this election only.
	Health func(context.Context) error
	// If lists conditions for leading, on keys relative to the part of the store that [Data] returns. They are checked after the member has
	// been elected, and before Campaign returns or Lead calls its function. They are checked in one transaction that also verifies the
	// term, so they all held at the same moment during the term.
	//
	// If a condition does not hold, the term ends, the seat goes to the next candidate, and the campaign ends with ErrConditionFailed.
	// Other members see a short term. If the store does not answer, the check is retried for as long as the session lasts. Meanwhile the
	// seat stays taken and no work is done.
	//
	// A condition that stops holding later does not end the term. If that matters, add the condition to each Commit.
	If []store.Cond
	// Confirm, if not nil, is called once in each term, after the conditions in If are checked and before Campaign returns or Lead calls
	// its function. Use it for conditions that If cannot express, such as keys outside of Data, values, or other systems. It may block, for
	// example until another election's leader has gone, and the seat stays taken meanwhile. If it returns an error, the seat is handed
	// over, and the campaign ends with an error that matches both that error and ErrConditionFailed. Confirm must return when its context
	// ends, which happens when the term or the campaign ends.
	Confirm func(context.Context, *Leadership) error
	// ExitIfLate works like LeadOptions.ExitIfLate, with a fixed DrainTimeout of 30 s. The work counts as stopped when you call Resign or
	// Member.Close, so call Resign after a lost term, too. Without it, the member cannot tell whether the work still runs, and never exits.
	ExitIfLate bool
}

// LeadOptions are the settings of [Member.Lead]. The zero value works.
type LeadOptions struct {
	// These fields are the same as in CampaignOptions.
	Priority     int
	PreemptAfter time.Duration
	Policy       Policy
	Health       func(context.Context) error
	If           []store.Cond
	Confirm      func(context.Context, *Leadership) error

	// DrainTimeout is how long the function may take to return after its context was cancelled.
	// After that Trace.Overrun is called. Default 30 s.
	//
	// A function counts as hung after 15 minutes, or after DrainTimeout if that is longer. If a health check has ended the term, only
	// DrainTimeout applies. The process then exits, and the next member leads about a second later. With Options.NeverExit, the work is
	// reported instead, which shows in "tenure status", and raises the alert WorkNotStopped.
	DrainTimeout time.Duration
	// ExitIfLate exits the process sooner than the default does, and even with Options.NeverExit or a store in memory.
	//
	// After a lost term, the process exits halfway through the safety margin, unless the function has returned. That margin is
	// Options.Margin, but with Options.PeerListen at most a tenth of the PeerTimeout. So a leader that cannot renew its lease is gone
	// before another member leads, unless its process is frozen. A deposed leader gets more time, because its successor waits for it: its
	// margin begins at Term.Until.
	//
	// After a clean end, the function may take up to DrainTimeout, as long as the lease is still valid. The next member leads about a
	// second after the exit.
	ExitIfLate bool
	// ReleaseOverrun gives up leadership after DrainTimeout even if the function is still running, and makes Lead return ErrDrainTimeout.
	// The risk is that this function and the next leader's then run concurrently. The process does not exit, even after a lost term. By
	// default no successor is elected until the function returns, so no member leads meanwhile.
	ReleaseOverrun bool
	// Requeue makes Lead campaign again when its function returns nil, even after Term.Resign. A single commit hands leadership to the next
	// candidate and moves this member to the back of the queue. If no other candidate is waiting, the function is called again immediately.
	// Lead then returns only when its context ends, when the function fails, or with one of its own errors, such as ErrClosed.
	Requeue bool
	// Retry makes Lead campaign again when its function has failed or panicked, or when a condition does not hold (If, Confirm). Leadership
	// is handed over, and the failure is counted (Options.FlapLimit) and reported (Trace.Failed). So a member that fails in every term
	// backs off longer and longer, up to a minute.
	Retry bool
	// BeforeRelease, if not nil, is called once for each term, after the function has returned and before leadership is handed over. It
	// gets a new context, which ends after DrainTimeout. Term.Cause returns why the term ended. If the cause is ErrLost, another member may
	// already be leading. An error from BeforeRelease is treated like an error from the function. BeforeRelease is not called for a term
	// whose conditions failed (If, Confirm).
	BeforeRelease func(context.Context, Term) error

	failed  func(error) // called along with Trace.Failed
	planner bool        // the campaign is for the planner of a group of shards
	ofGroup bool        // see candidacy.ofGroup
}

func (o LeadOptions) campaign() CampaignOptions {
	return CampaignOptions{
		Priority: o.Priority, PreemptAfter: o.PreemptAfter, Policy: o.Policy, Health: o.Health, If: o.If, Confirm: o.Confirm, ExitIfLate: o.ExitIfLate,
	}
}

func (o Options) withDefaults(caps store.Capabilities) (Options, error) {
	o.ID = cmp.Or(o.ID, NewID())
	o.TTL = cmp.Or(o.TTL, max(DefaultTTL, caps.MinTTL))
	o.Drift = cmp.Or(o.Drift, DefaultDrift)
	if o.PeerListen != "" {
		o.PeerTimeout = cmp.Or(o.PeerTimeout, peer.DefaultTimeout)
	}
	o.Margin = cmp.Or(o.Margin, o.defaultMargin())
	o.HealthGrace = cmp.Or(o.HealthGrace, o.TTL)
	o.FlapLimit = cmp.Or(o.FlapLimit, DefaultFlapLimit)
	o.Logger = warn.Logger(o.Logger)
	if o.Trace == nil {
		o.Trace = &Trace{}
	}
	return o, o.validate(caps)
}

// defaultMargin returns a margin that leaves a function time to clean up, if the other settings have room for that. A short TTL would then
// survive no outage, and a deputy doesn't wait for the margin.
func (o Options) defaultMargin() time.Duration {
	short := late.ShortMargin(o.TTL)
	if o.TTL < DefaultTTL || o.PeerListen != "" {
		return short
	}
	room := protocol.Trust(o.TTL, o.Drift, 0) - (o.TTL - o.TTL/4)
	return max(min(late.LongMargin, room), short)
}

func (o Options) validate(caps store.Capabilities) error {
	if err := checkName("member id", o.ID); err != nil {
		return err
	}
	switch {
	case len(o.Endpoint) > MaxEndpoint:
		return invalid("endpoint of %d bytes; the limit is %d", len(o.Endpoint), MaxEndpoint)
	case !utf8.ValidString(o.Endpoint):
		return invalid("endpoint %q is not UTF-8", o.Endpoint)
	case o.TTL < MinTTL || o.TTL > MaxTTL:
		return invalid("TTL of %v; it must be from %v to %v", o.TTL, MinTTL, MaxTTL)
	case o.TTL < caps.MinTTL:
		return invalid("TTL of %v; this store (%s) needs a TTL of at least %v", o.TTL, caps.Name, caps.MinTTL)
	case o.Heartbeat != 0 && (o.Heartbeat < minHeartbeat || o.Heartbeat > o.TTL/3):
		return invalid("heartbeat of %v; it must be from %v to a third of the TTL of %v; change the heartbeat or lengthen the TTL", o.Heartbeat, minHeartbeat, o.TTL)
	case !(o.Drift >= 0 && o.Drift <= 0.1): // written as a negation so that NaN is rejected too
		return invalid("drift of %v; it must be from 0 to 0.1", o.Drift)
	case o.HealthGrace < 0:
		return invalid("health grace of %v; it must not be negative", o.HealthGrace)
	case o.Margin < 0:
		return invalid("margin of %v; it must not be negative", o.Margin)
	case protocol.Trust(o.TTL, o.Drift, o.Margin) < o.TTL-o.TTL/4:
		// If one renewal went unanswered, too little time would be left for the next one.
		return invalid("margin of %v and a drift of %v, which is %v of the TTL of %v; together they must not exceed "+
			"a quarter of the TTL, %v, to leave time to retry an unanswered renewal; lower them or lengthen the TTL",
			o.Margin, o.Drift, time.Duration(float64(o.TTL)*o.Drift), o.TTL, o.TTL/4)
	}
	return o.checkPeers()
}

func (o Options) checkPeers() error {
	hasPeerSettings := o.PeerAdvertise != "" || o.PeerTimeout != 0
	switch {
	case o.PeerListen == "" && hasPeerSettings:
		return invalid("a peer timeout or an advertised peer address is set, but there is no peer address to listen on; set one")
	case o.PeerListen == "":
		return nil
	case o.PeerTimeout < minPeerTimeout || o.PeerTimeout >= o.TTL:
		return invalid("peer timeout of %v; it must be at least %v, and less than the TTL of %v; change it or lengthen the TTL", o.PeerTimeout, minPeerTimeout, o.TTL)
	}
	if err := peer.CheckAddresses(o.PeerListen, o.PeerAdvertise); err != nil {
		return invalid("%w", err)
	}
	return nil
}

func (o CampaignOptions) validate() error {
	if o.PreemptAfter < 0 {
		return invalid("preemption delay of %v; it must not be negative", o.PreemptAfter)
	}
	return nil
}

func (o LeadOptions) withDefaults() (LeadOptions, error) {
	if o.DrainTimeout < 0 {
		return o, invalid("drain timeout of %v; it must not be negative", o.DrainTimeout)
	}
	if o.ExitIfLate && o.ReleaseOverrun {
		return o, invalid("ExitIfLate ends work that overruns its term, but ReleaseOverrun lets it continue; set only one of them")
	}
	o.DrainTimeout = cmp.Or(o.DrainTimeout, DefaultDrainTimeout)
	return o, nil
}

// checkName validates an election name or a member ID. The first argument says which of the two n is, for the error message.
func checkName(what, n string) error {
	if err := name.Check(what, n, MaxName); err != nil {
		return invalid("%w", err)
	}
	return nil
}

// checkStore returns an error if the store is missing a capability that elections need.
func checkStore(st store.Store) error {
	c := st.Capabilities()
	const ops = 7 // operations in a hand-over transaction
	switch {
	case !c.MultiKey:
		return fmt.Errorf("%w: a %s store has no transactions over several keys, which an election needs", store.ErrUnsupported, c.Name)
	case !c.ForeignLease:
		return fmt.Errorf("%w: a %s store cannot put a key on another member's lease, which a hand-over needs", store.ErrUnsupported, c.Name)
	case c.MaxOps > 0 && c.MaxOps < ops:
		return fmt.Errorf("%w: a %s store allows only %d writes per transaction, but a hand-over needs %d", store.ErrUnsupported, c.Name, c.MaxOps, ops)
	}
	return nil
}

// NewID generates an ID in the same way as the default for Options.ID. It is for programs that need the ID before Join, for example as a
// metrics label.
func NewID() string {
	host, err := os.Hostname()
	if err != nil || checkName("host name", host) != nil {
		host = "host"
	}
	return fmt.Sprintf("%.200s-%d-%s", host, os.Getpid(), nonce())
}

// nonce returns a random string that distinguishes two starts of the same member.
func nonce() string { return strings.ToLower(rand.Text()[:10]) }
