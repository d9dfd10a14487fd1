package redisstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

var errNoConfig = errors.New("redis: the server does not let this user read its settings with CONFIG GET")

// CheckDurability asks the server whether a crash or a power failure can lose acknowledged writes. If so, it returns the cause and its
// remedy. An error means that the answer is unknown. Such a loss is a cost and not a risk, because members then treat a restart as a
// failover. "tenure verify" calls it.
func (s *Store) CheckDurability(ctx context.Context) (cause, remedy string, err error) {
	if s.full != nil {
		return s.full.CheckDurability(ctx)
	}
	m, _ := s.registers.link.Current()
	return m.checkDurability(ctx)
}

// CheckDurability is the same as [Store.CheckDurability]. fullStore needs it too, because the URL driver returns a fullStore without
// wrapping it in a Store.
func (s *fullStore) CheckDurability(ctx context.Context) (cause, remedy string, err error) {
	return s.raw.conn.current().checkDurability(ctx)
}

func (m *master) checkDurability(ctx context.Context) (cause, remedy string, err error) {
	const syncAll = `set "appendonly yes", "appendfsync always" and "no-appendfsync-on-rewrite no"`
	settings, err := m.ConfigGet(ctx, "*append*").Result()
	if err != nil && answerIn(err) == "" {
		return "", "", fail(err)
	}
	if settings["appendonly"] == "" {
		// CONFIG is often unavailable to ordinary users and on hosted servers. INFO shows whether the append-only file is on, but not how
		// often it is synced.
		if strings.Contains(m.Info(ctx, "persistence").Val(), "aof_enabled:0") {
			return "appendonly is no", syncAll, nil
		}
		return "", "", errNoConfig
	}
	for _, want := range []struct{ name, value string }{{"appendonly", "yes"}, {"appendfsync", "always"}, {"no-appendfsync-on-rewrite", "no"}} {
		switch value := settings[want.name]; value {
		case want.value:
		case "":
			return "", "", fmt.Errorf("redis: the server does not report %s", want.name)
		default:
			return want.name + " is " + value, syncAll, nil
		}
	}
	return "", "", nil
}
