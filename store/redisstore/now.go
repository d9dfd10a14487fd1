package redisstore

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/tenure-go/tenure/store"
)

// Now returns the time on the master; see [store.Now].
func (s Store) Now(ctx context.Context) (time.Time, error) {
	if s.full != nil {
		return s.full.Now(ctx)
	}
	return serverTime(ctx, s.registers.standalone)
}

// Now implements the interface that store.Now looks for.
func (s *fullStore) Now(ctx context.Context) (time.Time, error) {
	if err := s.raw.checkOpen(ctx); err != nil {
		return time.Time{}, err
	}
	return serverTime(ctx, s.raw.conn)
}

// serverTime reads the master's clock. It prefers INFO, because the documented ACL rules don't allow TIME. Before Redis 6.2, INFO does not
// include the time.
func serverTime(ctx context.Context, conn connection) (time.Time, error) {
	value, err := conn.do(ctx, func(ctx context.Context, send sender) (any, error) {
		r, err := send(ctx, invocation{args: []any{"INFO", "server"}})
		if err != nil && !isRefused(err) {
			return nil, err
		}
		info, _ := r.value.(string)
		_, rest, _ := strings.Cut(info, "\nserver_time_usec:")
		digits, _, _ := strings.Cut(rest, "\r")
		if micros, err := strconv.ParseInt(digits, 10, 64); err == nil {
			return time.UnixMicro(micros), nil
		}
		if r, err = send(ctx, invocation{args: []any{"TIME"}}); err != nil && !isRefused(err) {
			return nil, err
		}
		if fields, _ := r.value.([]any); len(fields) == 2 {
			if seconds, err := strconv.ParseInt(fmt.Sprint(fields[0]), 10, 64); err == nil {
				return time.Unix(seconds, 0), nil
			}
		}
		return time.Time{}, nil
	})
	now, _ := value.(time.Time)
	if err == nil && now.IsZero() {
		err = fmt.Errorf("%w: redis: neither INFO nor TIME tells this user the server's time: allow +time", store.ErrUnsupported)
	}
	return now, err
}

// isRefused reports whether the server does not know a command, or does not allow it.
func isRefused(err error) bool { return answered(err, noPermission) || answered(err, unknownCommand) }
