package testenv

import (
	"context"
	"errors"
	"io"
	"sync"
	"testing"
)

// Own starts a server for one test, and closes it at the end of the test. It skips the test if the
// server is missing.
func Own[S io.Closer](tb testing.TB, start func(context.Context) (S, error)) S {
	tb.Helper()
	Slow(tb)
	s, err := start(tb.Context())
	Check(tb, err)
	CloseAtEnd(tb, s)
	return s
}

// CloseAtEnd closes c at the end of the test, which fails if Close does.
func CloseAtEnd(tb testing.TB, c io.Closer) {
	tb.Cleanup(func() {
		if err := c.Close(); err != nil {
			tb.Error(err)
		}
	})
}

// Shared returns a function that gives all tests of a package the same server. The first call
// starts the server, and [Main] closes it. No test may harm it.
func Shared[S io.Closer](start func(context.Context) (S, error)) func(testing.TB) S {
	once := sync.OnceValues(func() (S, error) {
		s, err := start(context.Background())
		if err == nil {
			shared.Lock()
			defer shared.Unlock()
			shared.servers = append(shared.servers, s)
		}
		return s, err
	})
	return func(tb testing.TB) S {
		tb.Helper()
		Slow(tb)
		s, err := once()
		Check(tb, err)
		return s
	}
}

var shared struct {
	sync.Mutex
	servers []io.Closer
}

// closeShared runs when all tests have ended.
func closeShared() (err error) {
	for _, s := range shared.servers {
		err = errors.Join(err, s.Close())
	}
	return err
}
