package consulstore

import (
	"context"
	"errors"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

const (
	// checkPause is how often the version is checked during a blocking query. The query alone can miss a change, because its connection may
	// be dead, or a restore may have lowered the index.
	checkPause = 10 * time.Second
	// longestWait is the maximum length of a blocking query. Many proxies end a request after one minute.
	longestWait = 50 * time.Second
)

var (
	errWaitOver    = errors.New("the wait is over")
	errMissed      = errors.New("the watch missed a change")
	errReconnected = errors.New("the connection to the agent was lost")
)

// confirmation records the result of a version check: the key's version, and when the request was sent.
type confirmation struct {
	name    string
	version regstore.Version
	at      time.Time
}

// Refresh implements regstore.Refresher.
func (r *registers) Refresh(ctx context.Context, name string, known regstore.Version) ([]byte, regstore.Version, error) {
	if known != "" {
		var same bool
		err := r.retryRead(ctx, func() (err error) {
			same, err = r.same(ctx, name, known)
			return err
		})
		if err != nil {
			return nil, "", err
		}
		if same {
			return nil, known, nil
		}
	}
	return r.Load(ctx, name)
}

// same reports whether a register is still at version. It lists the key instead of reading it, which avoids downloading the value. The
// index of a listing is the index of the last change under its prefix.
func (r *registers) same(ctx context.Context, name string, version regstore.Version) (bool, error) {
	if r.unlisted.Load() {
		return false, nil
	}
	ctx, cancel := r.timeout.Bound(ctx, requestTime)
	defer cancel()
	defer r.silence.Begin(ctx)()
	sent, how := time.Now(), &api.QueryOptions{RequireConsistent: true}
	keys, about, err := r.client.KV().Keys(r.folder+name, "/", how.WithContext(ctx))
	if err != nil {
		if err = r.fail(err); errors.Is(err, store.ErrDenied) { // fall back to Load, which reports a missing read permission
			r.unlisted.Store(strings.Contains(err.Error(), "key:list"))
			return false, nil
		}
		return false, err
	}
	same := slices.Contains(keys, r.folder+name) && about.LastIndex == number(version)
	if same {
		r.confirmed.Store(&confirmation{name, version, sent})
	}
	return same, nil
}

// Next implements regstore.Notifier.
func (r *registers) Next(ctx context.Context, name string, version regstore.Version) (value []byte, now regstore.Version, err error) {
	err = r.silence.Watch(ctx, func(ctx context.Context) error {
		for after := number(version); ; {
			var index uint64
			value, now, index, err = r.wait(ctx, name, version, after)
			if errors.Is(err, errWaitOver) {
				continue
			}
			if errors.Is(err, errMissed) {
				value, now, index, err = r.read(ctx, name, 0, 0)
			}
			if err != nil || now != version {
				return err
			}
			after = index // the index can go down if the servers were restored
		}
	})
	return value, now, err
}

// wait runs a blocking query that returns once the register changes after the given index. When a blocking query times out, Consul sends
// the whole value. To avoid that, wait cancels the request just before the timeout, and returns errWaitOver.
func (r *registers) wait(ctx context.Context, name string, version regstore.Version, after uint64) ([]byte, regstore.Version, uint64, error) {
	if version == "" { // the key does not exist, so a timeout sends no value
		return r.read(ctx, name, after, checkPause)
	}
	// The agent counts a canceled query against its connection limit until the query times out. So start with short queries, to keep
	// short-lived processes from using up the limit.
	length := min(max(time.Since(r.opened), checkPause), longestWait)
	waiting, end := context.WithCancelCause(ctx)
	var checking sync.WaitGroup
	defer checking.Wait()
	defer end(nil)
	defer time.AfterFunc(length, func() { end(errWaitOver) }).Stop()
	checking.Go(func() {
		for retry.Sleep(waiting, checkPause-time.Second) {
			if err := r.check(waiting, name, version); err != nil {
				end(err)
			}
		}
	})
	// net/http silently retries a GET whose connection was lost. Detect that and fail instead, because package regstore must know that the
	// server may have been restored.
	var unanswered atomic.Bool
	traced := httptrace.WithClientTrace(waiting, &httptrace.ClientTrace{
		GetConn: func(string) {
			if unanswered.Load() {
				end(r.fail(errReconnected))
			}
		},
		GotConn:              func(httptrace.GotConnInfo) { unanswered.Store(true) },
		GotFirstResponseByte: func() { unanswered.Store(false) }, // a retry after a response (with a new token) is fine
	})
	value, now, index, err := r.read(traced, name, after, length+time.Second)
	if err != nil && ctx.Err() == nil && waiting.Err() != nil {
		err = context.Cause(waiting)
	}
	return value, now, index, err
}

// check returns errMissed if a key may have changed since the given version. It skips the request if a heartbeat has just confirmed that
// version.
func (r *registers) check(ctx context.Context, name string, version regstore.Version) error {
	if c := r.confirmed.Load(); c != nil && c.name == name && c.version == version && time.Since(c.at) < checkPause/2 {
		return nil
	}
	same, err := r.same(ctx, name, version)
	if err == nil && !same {
		return errMissed
	}
	return err
}

// Changed implements regstore.Registers.
func (r *registers) Changed(ctx context.Context, name string, version regstore.Version) error {
	_, _, err := r.Next(ctx, name, version)
	return err
}

// Peek implements regstore.Notifier. It always returns false, because this driver only receives notifications during a call to Next.
func (r *registers) Peek(string) ([]byte, regstore.Version, bool) { return nil, "", false }
