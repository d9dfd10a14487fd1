package diagnose

import (
	"cmp"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/measure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
	"github.com/tenure-go/tenure/store"
)

// storePage identifies a store's page in docs/stores and holds the options recommended there. Those options let a leader survive the
// store's typical failover, whose duration cannot be measured on a healthy store.
type storePage struct {
	file           string
	ttl, heartbeat time.Duration
}

// storePages is keyed by Capabilities.Name.
var storePages = map[string]storePage{
	"sqlite":     {"sqlite.md", times.TTL, 0},
	"postgres":   {"postgresql.md", 2 * time.Minute, 3 * time.Second},
	"mysql":      {"mysql.md", 2 * time.Minute, 3 * time.Second},
	"redis":      {"redis.md", 2 * time.Minute, 3 * time.Second},
	"consul":     {"consul.md", 2 * time.Minute, 3 * time.Second},
	"kubernetes": {"kubernetes.md", 2 * time.Minute, 3 * time.Second},
	"etcd":       {"etcd.md", 30 * time.Second, 2 * time.Second},
	"nats":       {"nats.md", 30 * time.Second, 2 * time.Second},
	"s3":         {"s3.md", 30 * time.Second, 0},
}

// recommendation holds the options that members should use.
type recommendation struct {
	tenure.Options
	slow bool // the store is too slow for its documented options
}

// recommend returns the options from the store's documentation page. If the user passed --outage, or the store is too slow for those
// options, it computes options from the measurements instead.
func recommend(caps store.Capabilities, slowest, outage time.Duration) (recommendation, error) {
	page := storePages[caps.Name]
	usual := tenure.Options{TTL: cmp.Or(page.ttl, times.TTL), Heartbeat: page.heartbeat}
	if outage == 0 && measure.Suits(usual, caps.MinTTL, slowest) {
		return recommendation{Options: usual}, nil
	}
	advice, err := measure.Advise(caps.MinTTL, slowest, cmp.Or(outage, boundsOf(usual).Outage))
	return recommendation{advice.Options(), outage == 0}, err
}

// peersHelp reports whether to suggest peer heartbeats, which speed up takeovers when the TTL is long. An explicit Heartbeat indicates a
// long TTL. Peers are not suggested for SQLite, which is limited to one host, or for a store that can lose writes (Forgetful), where
// members disable them.
func (r recommendation) peersHelp(caps store.Capabilities) bool {
	return r.Heartbeat != 0 && r.TTL >= times.TTL && !r.slow && caps.Name != "sqlite" && caps.ForeignRevoke && !caps.Forgetful
}

// flags formats the options as command-line flags. It returns "" for the defaults.
func (r recommendation) flags() string {
	ttl := fmt.Sprintf("--ttl %ds", r.TTL/time.Second)
	if r.TTL%time.Minute == 0 {
		ttl = fmt.Sprintf("--ttl %dm", r.TTL/time.Minute)
	}
	switch {
	case r.Heartbeat != 0:
		return fmt.Sprintf("%s --heartbeat %v", ttl, r.Heartbeat)
	case r.TTL == times.TTL:
		return ""
	}
	return ttl
}
