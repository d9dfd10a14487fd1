package memberlog

import (
	"context"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// Open opens a store, and returns its URL. It retries for as long as the store is unreachable, and
// reports each failure. (*cli.Flags).OpenWithRetry is such a function.
type Open func(ctx context.Context, trouble func(error)) (store.Store, string, error)

// Reach opens the store with open, and logs each failed attempt and then the store's URL. Failed attempts are also reported to trace, which
// may be nil.
func (l Log) Reach(ctx context.Context, open Open, trace *tenure.Trace) (store.Store, string, error) {
	troubles := l.Troubles()
	trace = tenure.MultiTrace(troubles.Trace(), trace)
	st, url, err := open(ctx, func(err error) { trace.Trouble("", warn.RequestOpenStore, err) })
	if err != nil {
		return nil, url, err
	}
	troubles.Answered(warn.Read)
	l.Info("store", "uses the store %s", cli.Plain(storeurl.Redacted(url)))
	if warning := store.Warning(st); warning != "" {
		l.Warn("warning", "%s", cli.Plain(warning)) // not Info: most store warnings mean that two members could lead
	}
	return st, url, nil
}
