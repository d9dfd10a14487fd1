package mysqlstore

import (
	"context"
	"reflect"
	"time"
)

// The driver closes the connection of a cancelled statement. So a statement outlives its caller, until the pool has a newer connection.
// Cancelling would not keep a write from taking effect; only the write's condition does that.

// longestStatement ends a statement whose connection is never replaced.
const longestStatement = 5 * time.Minute

// start runs a statement. The owner of c must receive the result.
func (c *conn) start(statement func(context.Context) error) <-chan error {
	done := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(c.life, longestStatement)
		defer cancel()
		done <- statement(ctx)
	}()
	return done
}

// await returns the result of a statement, which must change no variable of its caller. If ctx ends first, the caller must release c.
func await[T any](ctx context.Context, c *conn, statement func(context.Context) (T, error)) (T, error) {
	if c.life == nil {
		return statement(ctx)
	}
	var result, none T
	if ctx.Err() != nil { // nothing is sent, and the connection stays usable
		if c.late == nil {
			c.late = c.start(func(context.Context) error { return nil })
		}
		return none, ctx.Err()
	}
	done := c.start(func(ctx context.Context) (err error) {
		result, err = statement(ctx)
		return err
	})
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		c.late = done
		return none, ctx.Err()
	}
}

// scan awaits a query for one row.
func (c *conn) scan(ctx context.Context, query string, into ...any) error {
	row, err := await(ctx, c, func(ctx context.Context) (row []any, err error) {
		for _, target := range into {
			row = append(row, reflect.New(reflect.TypeOf(target).Elem()).Interface())
		}
		return row, c.QueryRowContext(ctx, query).Scan(row...)
	})
	for i, value := range row {
		reflect.ValueOf(into[i]).Elem().Set(reflect.ValueOf(value).Elem())
	}
	return err
}
