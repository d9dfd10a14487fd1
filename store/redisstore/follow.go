package redisstore

import (
	"context"
	"errors"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/store/regstore"
)

// quiet is how long a subscription may be silent before it is tested.
const quiet = 5 * time.Second

// errAgain ends a subscription that may have missed something.
var errAgain = errors.New("begin anew")

// follow subscribes to the changes, and reads the registers.
func (r *registers) follow(ctx context.Context) (err error) {
	changes := r.client.Subscribe(ctx, r.key)
	defer func() { err = errors.Join(err, changes.Close()) }()
	defer context.AfterFunc(ctx, func() { _ = changes.Close() })() // Receive does not watch its context
	at, known, tested := uint64(0), false, false
	for {
		message, err := changes.ReceiveTimeout(ctx, quiet)
		var timeout net.Error
		switch {
		case errors.As(err, &timeout) && timeout.Timeout() && !tested:
			tested = true
			if err := changes.Ping(ctx); err != nil {
				return err
			}
			continue
		case err != nil:
			return err
		}
		tested = false
		switch message := message.(type) {
		case *redis.Subscription:
			if known {
				return errAgain // the client has connected again by itself
			}
			if at, err = r.list(ctx); err != nil {
				return err
			}
			known = true
		case *redis.Message:
			if at, err = r.apply(ctx, at, message.Payload); err != nil {
				return err
			}
		}
	}
}

// apply takes a message into the mirror. It gets and returns the number of the newest change that the mirror has.
func (r *registers) apply(ctx context.Context, at uint64, message string) (uint64, error) {
	text, rest, _ := strings.Cut(message, " ")
	name, rest, _ := strings.Cut(rest, " ")
	state := split(rest)
	n, err := strconv.ParseUint(text, 10, 64)
	deleted := n == 1 && at > 1 // somebody has deleted the store
	switch tag := tagOf(state); {
	case err != nil:
		return at, errAgain
	case tag != "" && tag != r.tag():
		return at, nil
	case n <= at && !deleted:
		return at, nil // list has shown it
	case tag == "": // it may be of another database
		return r.list(ctx)
	case n != at+1:
		return at, errAgain
	}
	r.Set(n, name, state)
	return n, nil
}

// list reads all registers, and the number of their newest change.
func (r *registers) list(ctx context.Context) (at uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, quiet)
	defer cancel()
	fields, err := r.client.HGetAll(ctx, r.key).Result()
	if err != nil {
		return 0, err
	}
	all := make(map[string]regstore.State, len(fields))
	for name, text := range fields {
		if name == counter {
			at, _ = strconv.ParseUint(text, 10, 64) // HINCRBY has written it
			continue
		}
		all[name] = split(text)
	}
	r.Begin(at, all)
	return at, nil
}
