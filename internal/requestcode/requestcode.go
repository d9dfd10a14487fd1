// Package requestcode names the requests in tenure.Trace.Trouble on which a member or the command acts. The values reach users'
// traces and the labels of metrics, so they never change.
package requestcode

import "github.com/tenure-go/tenure/internal/protocol"

// Requests that a member or a job needs.
const (
	OpenStore   = "open store"
	Join        = "join"
	OpenSession = "open session"
	ReadRuns    = "read runs"
	Revoke      = "revoke"
	FindDeputy  = "find a deputy"
)

// Requests that a member can lead without, and calls that do not go to the store.
const (
	Watch         = string(protocol.MoveWatch)
	WatchShards   = "watch shards"
	Observe       = "observe"
	WriteHistory  = "write history"
	DropHistory   = "leave terms out of history"
	EndDeadLease  = "end a dead lease"
	Callback      = "callback"
	AskPolicy     = "ask policy"
	HealthCheck   = "health check"
	LockFile      = "use the lock file"
	ReadOrders    = "read orders"
	KeepOrder     = "keep an order"
	CheckSettings = "check the store's settings"
)

// Optional reports whether a member can lead although this request keeps failing.
func Optional(request string) bool {
	switch request {
	case Watch, WatchShards, Observe, WriteHistory, DropHistory, EndDeadLease, Callback, AskPolicy, HealthCheck, LockFile,
		ReadOrders, KeepOrder, CheckSettings:
		return true
	}
	return false
}
