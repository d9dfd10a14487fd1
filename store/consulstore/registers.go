package consulstore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/lookup"
	"github.com/tenure-go/tenure/store/internal/recheck"
	"github.com/tenure-go/tenure/store/internal/silence"
	"github.com/tenure-go/tenure/store/regstore"
)

// limit is the maximum size of a value, in bytes. By default Consul limits a request to 512 kB, and base64 adds a third.
const limit = 380 << 10

// requestTime is the default timeout of a request. It is needed because servers without a Raft leader take long to respond.
const requestTime = 5 * time.Second

// registers implements regstore.Registers by storing each register (a named value with compare-and-swap) in one Consul key under the
// store's prefix.
type registers struct {
	settings recheck.Settings
	client   *api.Client
	silence  *silence.Detector
	timeout  silence.Limit
	names    *lookup.Resolver
	conf     api.Config
	folder   string // key prefix, including the trailing slash
	opened   time.Time
	readOnly bool
	reads    retry.Budget // retries reads, because a heartbeat needs three reads after a failed write

	confirmed atomic.Pointer[confirmation] // the latest version check that found no change
	unlisted  atomic.Bool                  // the token may read keys, but not list them
}

var _ interface {
	regstore.Registers
	regstore.Notifier
	regstore.Refresher
} = (*registers)(nil)

// A version has the form "INDEX-FLAGS". INDEX is the key's ModifyIndex, which increases with every write in the datacenter. An index can
// repeat after a restore from a snapshot, so each write also sets random flags, which tell such versions apart.

func number(v regstore.Version) uint64 {
	index, _, _ := strings.Cut(string(v), "-")
	n, _ := strconv.ParseUint(index, 10, 64) // yields 0 for the empty version of a missing register
	return n
}

func versionOf(p *api.KVPair) regstore.Version {
	return regstore.Version(fmt.Sprintf("%d-%x", p.ModifyIndex, p.Flags))
}

// boundWait sets the timeout of a blocking query. Unlike r.timeout.Bound, it does not record the duration, which says nothing about how
// fast the servers are.
func boundWait(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("no answer in time (%v)", limit.Round(time.Second)))
}

// Load implements regstore.Registers.
func (r *registers) Load(ctx context.Context, name string) (value []byte, version regstore.Version, err error) {
	err = r.retryRead(ctx, func() (err error) {
		value, version, _, err = r.read(ctx, name, 0, 0)
		return err
	})
	return value, version, err
}

// read returns a key's value and version, and the index to use for the next blocking query. If the argument after is not 0, read first
// blocks until the key changes after that index, or until waitTime has passed. Consul adds up to a sixteenth of waitTime as jitter.
func (r *registers) read(ctx context.Context, name string, after uint64, waitTime time.Duration) (value []byte, version regstore.Version, index uint64, err error) {
	most, bound, begin := requestTime, r.timeout.Bound, r.silence.Begin
	if after > 0 {
		most, bound, begin = requestTime+waitTime+waitTime/16, boundWait, r.silence.BeginWait
	}
	ctx, cancel := bound(ctx, most)
	defer cancel()
	defer begin(ctx)()
	how := &api.QueryOptions{RequireConsistent: true, WaitIndex: after, WaitTime: waitTime}
	pair, about, err := r.client.KV().Get(r.folder+name, how.WithContext(ctx))
	switch {
	case err != nil:
		return nil, "", 0, r.fail(err)
	case pair == nil && about.LastIndex == 0: // Consul sends an index even for a key that does not exist
		return nil, "", 0, r.fail(errors.New("received a 404 response that is not from Consul; check the address, and any proxy in front of the agent"))
	case pair == nil:
		return nil, "", about.LastIndex, nil
	}
	return pair.Value, versionOf(pair), about.LastIndex, nil
}

// Swap implements regstore.Registers. It uses a transaction, because a plain KV write does not return the new index.
func (r *registers) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if len(value) > limit {
		return "", fmt.Errorf("%w: consul: the value is %d bytes; the limit is %d bytes", store.ErrTooLarge, len(value), limit)
	}
	op := &api.KVTxnOp{
		Verb: api.KVCAS, Key: r.folder + name, Value: value, Index: number(old), Namespace: r.conf.Namespace, Partition: r.conf.Partition,
		Flags: rand.Uint64(), // forces a new index even if the value is unchanged
	}
	if value == nil {
		op.Verb = api.KVDeleteCAS
	}
	ctx, cancel := r.timeout.Bound(ctx, requestTime)
	defer cancel()
	defer r.silence.Begin(ctx)()
	var done api.TxnResponse
	// Use the raw API, because Client.Txn hides the HTTP status of an error.
	_, err := r.client.Raw().Write("/v1/txn", api.TxnOps{{KV: op}}, &done, new(api.WriteOptions).WithContext(ctx))
	switch {
	case err != nil:
		return "", r.fail(err)
	case value == nil:
		return "", nil
	case len(done.Results) != 1 || done.Results[0].KV == nil:
		return "", fmt.Errorf("%w: consul: the response to a write does not include the new index", store.ErrUnavailable)
	}
	return versionOf(done.Results[0].KV), nil
}

// Limit implements regstore.Registers.
func (r *registers) Limit() int { return limit }

// Close implements regstore.Registers.
func (r *registers) Close() error {
	r.settings.Close()
	r.conf.HttpClient.CloseIdleConnections()
	r.names.Close()
	return nil
}
