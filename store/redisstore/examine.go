package redisstore

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/recheck"
	"github.com/tenure-go/tenure/store/internal/redial"
)

// commands are the ACL rules for all commands that a member sends.
const commands = "+select +role +info +ping +hget +hgetall +subscribe +eval +hset +hdel +hincrby +publish +wait"

// globs escapes what is special in the patterns of an ACL.
var globs = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

// explain adds the name of the store or the rights that it needs to an error about them.
func (r *registers) explain(err error) error {
	switch {
	case answered(err, noPermission) && errors.Is(err, store.ErrDenied):
		return fmt.Errorf("%w; add the missing rules with ACL SETUSER: a member needs ~%[2]s &%[2]s %s"+nameAdvice, err, globs.Replace(r.key), commands)
	case answered(err, "WRONGTYPE"):
		return r.foreign("is no hash")
	}
	return err
}

func (r *registers) foreign(why string) error {
	return fmt.Errorf("%w: redis: key %q in database %d %s, so %s", store.ErrInvalid, r.key, r.database, why, foreignKey)
}

// checkKey refuses a key that another program uses. Each store has a counter from its first write on.
func (r *registers) checkKey(ctx context.Context) error {
	m, _ := r.link.Current()
	count, err := m.HGet(ctx, r.key, counter).Result()
	if errors.Is(err, redis.Nil) {
		var fields map[string]string
		if fields, err = m.HGetAll(ctx, r.key).Result(); err == nil && len(fields) == 0 || answered(err, noPermission) || answered(err, unknownCommand) {
			return nil
		}
		count = fields[counter] // a member may have written since
	}
	if err != nil {
		return r.explain(fail(err))
	}
	if _, err := strconv.ParseUint(count, 10, 64); err != nil {
		return r.foreign("is a hash with other fields")
	}
	return nil
}

// checkWrites finds out whether the server accepts each command of a write, and changes nothing. A script that fails halfway is not
// undone, and HDEL and WAIT would only fail later. After one success it sends no more requests.
func (r *registers) checkWrites(ctx context.Context) error {
	if r.writable.Load() {
		return nil
	}
	_, err := redial.Do(ctx, r.link, func(ctx context.Context, m *master) (none struct{}, _ error) {
		p := m.Pipeline()
		p.Eval(ctx, "return 0", []string{r.key})
		// The server checks rights and memory first, and then refuses these arguments.
		p.Do(ctx, "HINCRBY", r.key, counter, "no number")
		p.Do(ctx, "HSET", r.key, "field", "value", "field without a value")
		p.HDel(ctx, r.key, "")     // no register has this name
		p.Publish(ctx, r.key, "0") // members ignore a change that is not new
		if r.replicas.waits() {
			p.Do(ctx, "WAIT", 0, 1)
		}
		for _, result := range execute(ctx, p) {
			if err := result.Err(); err != nil && (!isGeneral(err) || lasting(fail(err))) {
				return none, fail(err)
			}
		}
		return none, nil
	})
	if err == nil {
		r.writable.Store(true)
	}
	return r.explain(err)
}

// situation is what each request shows about the server. If it changes, the settings are examined again.
type situation struct {
	master *master
	online int64
	needed int
}

func (q *quorum) notice(now situation) {
	if before := q.last.Swap(&now); before != nil && *before != now {
		q.settings.Expire()
	}
}

// examine refuses a master that may evict keys, and keeps q.settings up to date from then on. Eviction that begins later only gives a
// warning: the store still works, and members notice if it is emptied.
func (q *quorum) examine(ctx context.Context, link *redial.Link[*master]) error {
	m, _ := link.Current()
	first, eviction, err := m.examine(ctx, q)
	if err != nil {
		return err
	}
	if eviction != "" {
		return fmt.Errorf("%w: %s", store.ErrInvalid, eviction)
	}
	q.notice(situation{m, m.online.Load(), q.needed(m.conf.Addr)})
	q.settings.Start(first, func(ctx context.Context) (recheck.Verdict, error) {
		m, _ := link.Current()
		v, eviction, err := m.examine(ctx, q)
		v.Warning = recheck.Join(eviction, v.Warning)
		return v, err
	})
	return nil
}

// examine reads the settings of the server on which the guarantees depend. eviction is a warning if the server may evict the store.
func (m *master) examine(ctx context.Context, wanted *quorum) (v recheck.Verdict, eviction string, err error) {
	text, err := m.Info(ctx).Result()
	if answered(err, noPermission) || answered(err, unknownCommand) {
		return recheck.Verdict{Warning: wanted.warningWithoutInfo(), Forgetful: true}, "", nil
	}
	if err != nil {
		return v, "", fail(err)
	}
	info, replicas := map[string]string{}, 0
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		info[name] = value
		if strings.HasPrefix(name, "slave") && strings.Contains(value, "state=online") {
			replicas++
		}
	}
	if policy := info["maxmemory_policy"]; strings.HasPrefix(policy, "allkeys-") && info["maxmemory"] != "0" {
		eviction = "redis: the server may evict the store (maxmemory-policy " + policy + "): set maxmemory-policy to noeviction or volatile-lru, or use another server"
	}
	wanted.listed(m.conf.Addr, replicas)
	return recheck.Verdict{Warning: wanted.warning(m.conf.Addr, replicas), Forgetful: info["master_replid"] == ""}, eviction, nil
}
