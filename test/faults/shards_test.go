//go:build unix

package faults

import (
	"fmt"
	"strconv"
	"time"
)

const shardSuffix = "-shards"

// shardFaults are the faults that run a second time, with members that also hold shards. Each has the
// setup on which it runs in CI, or none.
var shardFaults = map[string]string{
	"leader-restarts": "", "leader-killed": "sqlite", "leader-paused": "postgres", "leader-cut-off": "etcd",
	"all-cut-off": "", "server-killed": "", "watch-silent": "nats", "reply-lost": "", "lease-revoked": "redis-full",
	"emptied": "", "restored": "", "failover": "", "failover-forgets": "", "primary-demoted": "",
}

func withShards(faults []fault) (again []fault) {
	for _, f := range faults {
		if _, ok := shardFaults[f.name]; ok {
			f.name, f.shards = f.name+shardSuffix, true
			again = append(again, f)
		}
	}
	return again
}

// allShardsWork waits for a new piece of work on each shard, if the cell has shards.
func (c *cell) allShardsWork() { c.allShardsWorkWithout(nil) }

func (c *cell) allShardsWorkWithout(absent *member) {
	since := time.Now()
	for i := 0; c.shards && i < shards; i++ {
		c.await(fmt.Sprint("a member works on shard ", i), func(n note) bool {
			return n.Kind == workedShard && n.Seat == strconv.Itoa(i) && n.by != absent && n.At.After(since)
		})
	}
}

// holdsShard waits until the member does a new piece of work on a shard, if the cell has shards.
func (m *member) holdsShard() {
	if since := time.Now(); m.Shards {
		m.c.await(m.ID+" works on a shard", func(n note) bool { return n.by == m && n.Kind == workedShard && n.At.After(since) })
	}
}
