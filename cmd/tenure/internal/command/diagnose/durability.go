package diagnose

import (
	"context"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/store"
)

// durabilityTime is the timeout for reading a server's durability settings.
const durabilityTime = 15 * time.Second

// durabilityChecker is implemented by stores that can ask their server whether it syncs writes to disk.
type durabilityChecker interface {
	CheckDurability(ctx context.Context) (cause, remedy string, err error)
}

// checksByHand says what users must check manually if verify cannot read the server's settings. It is keyed by Capabilities.Name. SQLite is
// absent because it has no server: the driver chooses the settings.
var checksByHand = map[string]string{
	"postgres":   "fsync, synchronous_commit and full_page_writes are on",
	"mysql":      "innodb_flush_log_at_trx_commit and sync_binlog are 1",
	"redis":      `the server has "appendonly yes" and "appendfsync always"`,
	"consul":     "no server runs with -dev",
	"etcd":       "no server runs with --unsafe-no-fsync",
	"kubernetes": "the cluster's etcd runs without --unsafe-no-fsync",
	"nats":       `each server has "sync_interval: always"; by default, NATS syncs only every two minutes`,
	"s3":         "the server stores each write durably before it answers, as Amazon S3 does",
}

// durability describes whether a store keeps acknowledged writes through a power failure.
type durability struct {
	powerLoss string
	risk      risk // zero if there is no risk
}

// readDurability asks the server whether it syncs its writes. Capabilities.PowerLoss is not enough, because it describes the kind of store,
// not how this installation is configured.
func readDurability(ctx context.Context, st store.Store) durability {
	caps := st.Capabilities()
	check, hasServer := checksByHand[caps.Name]
	if caps.Name == "sqlite" {
		caps.PowerLoss += ", unless the file is in memory (tmpfs), which verify does not check"
	}
	if !hasServer {
		return durability{powerLoss: caps.PowerLoss}
	}
	unread := func(why string) durability {
		return durability{"unknown", risk{Name: unknownDurability, Why: why, Remedy: "check that " + check}}
	}
	checker, ok := st.(durabilityChecker)
	if !ok {
		return unread("this store does not tell its clients whether it syncs each write")
	}
	ctx, cancel := context.WithTimeout(ctx, durabilityTime)
	defer cancel()
	cause, remedy, err := checker.CheckDurability(ctx)
	switch {
	case err != nil:
		return unread("could not read whether each write is synced: " + cli.Plain(cli.Message(cli.OneLine(err.Error()))))
	case cause != "":
		why := cli.Plain(cause) + ", so a power failure can lose the last writes"
		return durability{"writes that were acknowledged", risk{Name: unsyncedWrites, Why: why, Remedy: remedy}}
	}
	return durability{powerLoss: "nothing that was acknowledged, given the server's settings"}
}
