//go:build unix

package redisstore

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure/store"
)

// clientLog takes the place of the log of go-redis, which is global and goes to standard error.
var clientLog lastLine

type lastLine struct{ atomic.Pointer[string] }

func (l *lastLine) Printf(_ context.Context, format string, args ...any) {
	l.Store(new(fmt.Sprintf(format, args...)))
}

// A watch often ends just as the answer to its XREAD arrives. The test is not parallel, because other tests
// make connections fail.
func TestTheEndOfAWatchLogsNothing(t *testing.T) {
	s := opened(t, address(t), Options{Name: "quiet"})
	clientLog.Store(nil)
	put := store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}}
	for range 100 {
		first, err := s.Commit(t.Context(), put)
		if err != nil {
			t.Fatal(err)
		}
		var writer sync.WaitGroup
		writer.Go(func() {
			for range 10 {
				if _, err := s.Commit(t.Context(), put); err != nil {
					t.Error(err)
				}
			}
		})
		for _, err := range s.Watch(t.Context(), "", first.Revision) {
			if err != nil {
				t.Error(err)
			}
			s.full.raw.feed.Retire(s.full.raw.feed.Reader()) // as at the end of readerLinger
			break
		}
		writer.Wait()
	}
	if line := clientLog.Load(); line != nil {
		t.Errorf("go-redis has logged: %s", *line)
	}
}
