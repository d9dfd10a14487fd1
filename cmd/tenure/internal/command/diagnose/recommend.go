package diagnose

import (
	"cmp"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/measure"
	"github.com/tenure-go/tenure/store"
)

// storePage is the page of a kind of store in docs/stores, and the options that it recommends. These outlast the usual failover of
// such a store, which no measurement of a healthy one can show.
type storePage struct {
	file           string
	ttl, heartbeat time.Duration
}

// storePages has the pages by Capabilities.Name.
var storePages = map[string]storePage{
	"sqlite":     {"sqlite.md", tenure.DefaultTTL, 0},
	"postgres":   {"postgresql.md", 2 * time.Minute, 3 * time.Second},
	"mysql":      {"mysql.md", 2 * time.Minute, 3 * time.Second},
	"redis":      {"redis.md", 2 * time.Minute, 3 * time.Second},
	"consul":     {"consul.md", 2 * time.Minute, 3 * time.Second},
	"kubernetes": {"kubernetes.md", 2 * time.Minute, 3 * time.Second},
	"etcd":       {"etcd.md", 30 * time.Second, 2 * time.Second},
	"nats":       {"nats.md", 30 * time.Second, 2 * time.Second},
	"s3":         {"s3.md", 30 * time.Second, 0},
}

// recommendation has the options that members should use.
type recommendation struct {
	tenure.Options
	slow bool // the store is too slow for the options of its page
}

// recommend returns the options of the store's page. It computes others if the user has named an outage, or if the store is too slow.
func recommend(caps store.Capabilities, slowest, outage time.Duration) (recommendation, error) {
	page := storePages[caps.Name]
	usual := tenure.Options{TTL: cmp.Or(page.ttl, tenure.DefaultTTL), Heartbeat: page.heartbeat}
	if outage == 0 && measure.Suits(usual, caps.MinTTL, slowest) {
		return recommendation{Options: usual}, nil
	}
	advice, err := measure.Advise(caps.MinTTL, slowest, cmp.Or(outage, boundsOf(usual).Outage))
	return recommendation{advice.Options(), outage == 0}, err
}

// peersHelp reports whether members with these options should consider peers. A heartbeat of its own marks a long TTL. SQLite has only
// one host, and members switch their peers off over a forgetful store.
func (r recommendation) peersHelp(caps store.Capabilities) bool {
	return r.Heartbeat != 0 && r.TTL >= tenure.DefaultTTL && !r.slow && caps.Name != "sqlite" && caps.ForeignRevoke && !caps.Forgetful
}

// flags returns the options as flags, or "" for the defaults.
func (r recommendation) flags() string {
	ttl := fmt.Sprintf("--ttl %ds", r.TTL/time.Second)
	if r.TTL%time.Minute == 0 {
		ttl = fmt.Sprintf("--ttl %dm", r.TTL/time.Minute)
	}
	switch {
	case r.Heartbeat != 0:
		return fmt.Sprintf("%s --heartbeat %v", ttl, r.Heartbeat)
	case r.TTL == tenure.DefaultTTL:
		return ""
	}
	return ttl
}
