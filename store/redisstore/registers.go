package redisstore

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/redial"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/regstore"
)

// limit is the largest value. Each change of the book is sent to all members.
const limit = 512 << 10

// counter is the field that counts the changes of a store. No register has its name.
const counter = "#"

// stamp is the field with the counter and the version of the book, as of the last change that this release has counted.
const stamp = "#book"

// masterField records the server that has written last; see promotion.lua. Its value begins like a version with a tag, so that earlier
// releases do not take the field for a pulse without one.
const masterField = "#master"

// swap changes a register if it has the expected version. The store is one hash, and each register a field of it, with
// its version before the first space. The change is also published, with its number.
//
// The databases of a server share their channels. So each message has the tag of its database: in the version, or as the value
// of a removal. Older members send no tag, and ignore it.
//
// A quiet change is neither counted nor published, so that no member receives the renewals of the others.
//
// A write that has taken effect must not fail, so the script ignores a refusal of PUBLISH. Members also read without a message.
//
// On a new master the script accepts only the swap that records the failover. A renewal adds no data, so it begins with HDEL: a server
// with full memory judges a script by its first write.
var swap = promotionScript + `
local recorded = redis.call('HGET', KEYS[1], '` + masterField + `')
local master, promoted = newMaster(recorded, ARGV[7])
if promoted and ARGV[8] ~= '1' then return 'promoted' end
local now = redis.call('HGET', KEYS[1], ARGV[1])
local version = now and string.match(now, '^[^ ]*') or ''
if version ~= ARGV[2] then return 'refused' end
if promoted or now and ARGV[1] ~= '` + regstore.Book + `' then redis.call('HDEL', KEYS[1], '') end
local quiet = ARGV[6] == '1'
local number = redis.call('HINCRBY', KEYS[1], '` + counter + `', quiet and 0 or 1)
if master then redis.call('HSET', KEYS[1], '` + masterField + `', '0-0. ' .. master) end
local state
if ARGV[3] == '' then
	version, state = '', ' ' .. ARGV[5]
	redis.call('HDEL', KEYS[1], ARGV[1])
else
	version = number .. '-' .. ARGV[5] .. ARGV[3]
	state = version .. ' ' .. ARGV[4]
	redis.call('HSET', KEYS[1], ARGV[1], state)
end
if quiet then return version end
local book = ARGV[1] == '` + regstore.Book + `' and version or redis.call('HGET', KEYS[1], '` + regstore.Book + `') or ''
redis.call('HSET', KEYS[1], '` + stamp + `', number .. ' ' .. string.match(book, '^[^ ]*'))
redis.pcall('PUBLISH', KEYS[1], number .. ' ' .. ARGV[1] .. ' ' .. state)
return version`

// registers are the fields of a hash.
type registers struct {
	*standalone
	format   int // see regstore.Options
	key      string
	writable atomic.Bool // checkWrites has succeeded
	// quiet says that the store has no pulse without a tag. Members that write those take the pulses of others from the messages.
	// It is false without a subscription, because such a member could join unnoticed.
	quiet atomic.Bool
	*regstore.BookMirror
}

var _ interface {
	regstore.Registers
	regstore.Notifier
	regstore.Refresher
} = (*registers)(nil)

// split separates the version of a register from its value.
func split(text string) regstore.State {
	version, value, _ := strings.Cut(text, " ")
	return regstore.State{Version: regstore.Version(version), Value: []byte(value)}
}

// tag names the database of the store.
func (r *registers) tag() string { return strconv.Itoa(r.database) + "." }

// tagOf returns the tag of a message, or "".
func tagOf(s regstore.State) string {
	if s.Version == "" {
		return string(s.Value)
	}
	_, unique, _ := strings.Cut(string(s.Version), "-")
	return unique[:strings.IndexByte(unique, '.')+1]
}

// number returns the number of the change that made a version.
func number(v regstore.Version) uint64 {
	text, _, _ := strings.Cut(string(v), "-")
	n, _ := strconv.ParseUint(text, 10, 64) // 0: the register does not exist
	return n
}

// Load implements regstore.Registers.
func (r *registers) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	now, err := redial.Do(ctx, r.link, func(ctx context.Context, m *master) (regstore.State, error) {
		p := m.Pipeline()
		field := p.HGet(ctx, r.key, name)
		if err := m.exec(ctx, p); err != nil {
			return regstore.State{}, err
		}
		text, err := field.Result()
		if err != nil && !errors.Is(err, redis.Nil) {
			return regstore.State{}, fail(err)
		}
		return split(text), nil
	})
	if now.Version == "" {
		return nil, "", r.explain(err)
	}
	return now.Value, now.Version, nil
}

// Swap implements regstore.Registers.
func (r *registers) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	return r.swap(ctx, name, old, value, false)
}

// recordFailover swaps the book on a new master.
func (r *registers) recordFailover(ctx context.Context, old string, book []byte) error {
	_, err := r.swap(ctx, regstore.Book, regstore.Version(old), book, true)
	return err
}

func (r *registers) swap(ctx context.Context, name string, old regstore.Version, value []byte, failover bool) (regstore.Version, error) {
	if len(value) > limit {
		return "", fmt.Errorf("%w: redis: a value of %d bytes; the limit is %d", store.ErrTooLarge, len(value), limit)
	}
	if err := r.checkWrites(ctx); err != nil {
		return "", err
	}
	unique := ""
	if value != nil {
		unique = rand.Text()[:8]
	}
	renews := name != regstore.Book && old != "" && value != nil
	wait := byMajority
	if name == regstore.Book && !failover {
		wait = byAll
	}
	value = bytes.Clone(value) // a copy of the request can outlast this call
	version, err := redial.Do(ctx, r.link, func(ctx context.Context, m *master) (regstore.Version, error) {
		p := m.Pipeline() // one connection: WAIT knows only the writes of its own
		done := p.Eval(ctx, swap, []string{r.key}, name, string(old), unique, value, r.tag(), renews && r.quiet.Load(), r.replicas.duty(), failover)
		confirmed := r.replicas.wait(ctx, p, m, wait)
		demoted := m.exec(ctx, p)
		version, err := done.Text()
		switch {
		case err != nil:
			return "", fail(err)
		case demoted != nil:
			return "", demoted
		case version == "refused":
			return "", regstore.ErrRefused
		case version == "promoted":
			return "", &revisions.PromotedError{SwapBook: r.recordFailover}
		}
		return regstore.Version(version), confirmed()
	})
	if isGeneral(err) { // a script reports a withdrawn right that way; the check of the next write names it
		r.writable.Store(false)
	}
	return version, r.explain(err)
}

// Limit implements regstore.Registers.
func (r *registers) Limit() int { return limit }

// Close implements regstore.Registers.
func (r *registers) Close() error {
	r.Stop()
	r.close()
	return nil
}
