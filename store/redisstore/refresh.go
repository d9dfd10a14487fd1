package redisstore

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/store/internal/redial"
	"github.com/tenure-go/tenure/store/regstore"
)

// same reports whether the book (the field that holds all elections) is still at the given version, without fetching its value. It reads
// the stamp, a small field with the book's version and a copy of the change counter. The stamp is valid only if that copy is current.
// A script could read the version directly, but read-only users may not run scripts.
func (r *registers) same(ctx context.Context, version regstore.Version) (bool, error) {
	same, err := redial.Do(ctx, r.link, func(ctx context.Context, m *master) (bool, error) {
		p := m.Pipeline()
		count, last := p.HGet(ctx, r.key, counter), p.HGet(ctx, r.key, stamp)
		if err := m.exec(ctx, p); err != nil {
			return false, err
		}
		for _, err := range []error{count.Err(), last.Err()} {
			if err != nil && !errors.Is(err, redis.Nil) {
				return false, fail(err)
			}
		}
		return last.Val() == count.Val()+" "+string(version), nil
	})
	return same, r.explain(err)
}
