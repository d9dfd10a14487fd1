package keyspace

// Keys that store drivers use internally and hide from their callers. Package store/internal/revisions describes them.
const (
	ReservedPrefix = ".tenure/"
	BaseKey        = ReservedPrefix + "base"
	HoldKey        = ReservedPrefix + "hold"
	LostKey        = ReservedPrefix + "lost"
	FailoverKey    = ReservedPrefix + "failover"
	TimersPrefix   = ReservedPrefix + "timers/"
	JumpKey        = ReservedPrefix + "jump"
	JumpsKey       = ReservedPrefix + "jumps"
	WaitedKey      = ReservedPrefix + "waited"
	StandbysKey    = ReservedPrefix + "standbys" // only in PostgreSQL
)

// FailoverJump is the number of revisions that a driver skips when it writes FailoverKey, because the old primary may already have used
// them.
const FailoverJump = 1 << 20
