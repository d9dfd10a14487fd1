package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/lookup"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/internal/silence"
)

// Store is the part of an etcd cluster under one prefix. It implements store.Store.
type Store struct {
	*revisionStore
	client  *clientv3.Client
	conns   *connections
	silence *silence.Detector
	owned   bool             // Close closes the client
	reader  *reader          // not nil: the store is read-only
	login   *login           // nil: there is no user, or the client logs in
	secure  *security        // nil: the client's own
	shared  *shared          // nil: the client is the store's own
	names   *lookup.Resolver // nil: the client's own
	servers *servers
	prefix  string
	minTTL  time.Duration
	timeout time.Duration // of calls whose context has no deadline
	quiet   time.Duration // half of the time for which a watch may be silent

	// All goroutines and calls of the store end with this context.
	ctx     context.Context
	close   context.CancelCauseFunc
	closing sync.Once
}

var _ store.Store = (*Store)(nil)

// revisionStore has the methods of store.Store that callers use. It turns etcd's revisions into ones
// that never go back, and calls the methods of type etcd.
type revisionStore = revisions.Store

// etcd is the store with etcd's own revisions.
type etcd struct{ *Store }

// quiet is how long a watch waits for a message before it asks for a sign of life, and how long
// it then waits for that.
const quiet = 5 * time.Second

// Open opens the store in an etcd cluster, with its own connections. At least one endpoint must
// answer before ctx ends and within Config.DialTimeout, and the cluster must have a leader.
//
// Errors: [store.ErrInvalid] for conf, also if it does not trust the certificates of most servers;
// [store.ErrDenied] for wrong credentials;
// [store.ErrUnsupported] for servers that are too old; [store.ErrTooLarge] for a full database;
// [store.ErrUnavailable] without an answer; and those of ctx.
func Open(ctx context.Context, conf Config) (*Store, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	mayGrow := conf.DialTimeout == 0
	conf, err := conf.complete()
	if err != nil {
		return nil, err
	}
	secure := &security{plain: conf.scheme() == "http", endpoints: len(conf.Endpoints), handshakes: map[string]handshake{}}
	names := new(lookup.Resolver)
	if conf.lookup == nil {
		conf.lookup = names.Host
	}
	s, err := open(ctx, conf, secure)
	if _, slow := errors.AsType[slowError](err); slow && mayGrow && ctx.Err() == nil {
		conf.DialTimeout, conf.connecting = slowDialTimeout, slowDialTimeout/2
		first := err
		s, err = open(ctx, conf, secure)
		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) { // the first attempt had all its time
			names.Close()
			return nil, secure.explain(first)
		}
	}
	if err == nil {
		s.names = names
		return s, nil
	}
	names.Close()
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded): // add the reason, as text only
		return nil, fmt.Errorf("%w: %s", ctx.Err(), secure.explain(err).Error())
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	return nil, secure.explain(err)
}

func open(ctx context.Context, conf Config, secure *security) (*Store, error) {
	client, err := dial(conf, secure)
	if err != nil {
		return nil, err
	}
	s, err := connect(ctx, client, conf)
	if err != nil {
		return nil, errors.Join(err, client.Close())
	}
	s.owned, s.secure = true, secure
	s.conns.dial = func() (*clientv3.Client, error) { return dial(conf, secure) }
	return s, nil
}

// New opens the store in the cluster of a client, under the given prefix; see Config.Prefix.
// Elections share the client's connections; see "Connections" in the package's documentation. A
// namespace around the client's KV has no effect.
//
// Close leaves the client open. Close the client only after the store. It returns the same errors as Open.
func New(ctx context.Context, client *clientv3.Client, prefix string) (*Store, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	prefix, err := checkPrefix(prefix)
	if err != nil {
		return nil, err
	}
	s, err := connect(ctx, client, Config{Prefix: prefix, DialTimeout: defaultDialTimeout})
	if err != nil && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err == nil {
		s.shared = &shared{conn: client.ActiveConnection()}
	}
	return s, err
}

// connect makes a store of a client, after checking its servers.
func connect(ctx context.Context, client *clientv3.Client, conf Config) (*Store, error) {
	dialing, cancel := context.WithTimeout(ctx, conf.DialTimeout)
	defer cancel()
	client.ActiveConnection().Connect() // now, so that its handshake runs beside those of askAll
	// First without a login, whose error would hide why no server can be reached.
	found, err := askAll(dialing, client, nil)
	if err != nil {
		return nil, err
	}
	if conf.signing > 0 { // time for the login: giving up would lead to another attempt and another login
		signing, cancel := context.WithTimeout(ctx, conf.signing)
		defer cancel()
		ctx = signing
	} else {
		ctx = dialing
	}
	login := newLogin(conf, client.ActiveConnection())
	if found, err = askRefused(ctx, client, conf, login, found); err != nil {
		return nil, err
	}
	if err := fit(found); err != nil {
		return nil, err
	}
	// Do not use the client's wrappers: they repeat requests, share streams between watches,
	// and buffer without limit.
	conn := newConnections(client)
	s := &Store{
		client: client, conns: conn, login: login, servers: newServers(conf, found),
		prefix: conf.Prefix, timeout: callTimeout, quiet: quiet,
	}
	s.ctx, s.close = context.WithCancelCause(context.Background())
	s.silence = silence.New(func() { conn.retire(s.ctx) })
	s.revisionStore = revisions.New(etcd{s}, conf.ReadOnly)
	if conf.ReadOnly {
		s.reader = newReader(conf)
		return s, nil
	}
	// Grant a lease of the shortest TTL to learn how long that is. It ends by itself.
	shortest, err := etcd{s}.Grant(ctx, time.Second)
	if err != nil {
		s.close(err)
		if errors.Is(err, context.DeadlineExceeded) {
			err = unavailable("a server has answered, but no lease was granted in time")
		}
		if errors.Is(err, rpctypes.ErrGRPCNoSpace) || errors.Is(err, rpctypes.ErrNoSpace) {
			err = fmt.Errorf("%w: etcd: the database has reached its quota: compact and defragment etcd, then disarm its alarm, or with \"tenure serve\" run \"tenure servers\"", store.ErrTooLarge)
		}
		return nil, err
	}
	s.minTTL = shortest.TTL
	return s, nil
}

// Client returns the store's client of etcd, for requests about the cluster itself, such as those of package embedded. It does not
// log in with Config.Username. Do not close it, and do not change its endpoints.
func (s *Store) Client() *clientv3.Client { return s.client }

// Capabilities implements store.Store.
func (s *Store) Capabilities() store.Capabilities {
	return store.Capabilities{
		Name:          "etcd",
		MultiKey:      true,
		ForeignLease:  true,
		ForeignRevoke: true,
		EveryChange:   true,
		MaxOps:        maxOps,
		MaxValue:      1 << 20,
		MinTTL:        s.minTTL,
		PowerLoss:     "nothing that was acknowledged, while a majority of etcd's members keep their disks",
	}
}

// Close implements store.Store. The client that was given to New stays open.
func (s *Store) Close() error {
	var err error
	s.closing.Do(func() {
		s.close(store.ErrClosed)
		s.servers.close()
		s.conns.close()
		if s.owned {
			err = s.client.Close()
			s.names.Close()
		}
	})
	return err
}
