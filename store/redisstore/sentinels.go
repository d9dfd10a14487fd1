package redisstore

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/lookup"
	"github.com/tenure-go/tenure/store/internal/newer"
	"github.com/tenure-go/tenure/store/internal/redial"
)

const (
	// askPause is the interval at which the sentinels are polled for the master's address.
	askPause = time.Second
	// detailEvery is how many polls pass between requests for the list of replicas, which is a long reply.
	detailEvery = 5
	// stragglerTime is how long to wait for the other sentinels after the first one has replied.
	stragglerTime = 100 * time.Millisecond
)

// sentinelCommands are the ACL rules for all commands that a member sends to a sentinel.
const sentinelCommands = "+sentinel|get-master-addr-by-name +sentinel|master +sentinel|sentinels +sentinel|replicas"

// sentinels finds the master by asking Redis Sentinel. go-redis's failover client can't be used here: it keeps waiting for an unresponsive
// sentinel even after another one has replied.
type sentinels struct {
	conf      *redis.FailoverOptions
	client    *redis.Options // see target.client
	replicas  *quorum
	nw        *network
	dialer    lookup.DialFunc // nil for the default dialer
	asking    sync.WaitGroup  // one goroutine for each query in flight
	stopWatch func()

	mu    sync.Mutex
	peers []string // addresses of other sentinels, as reported by one of them
}

// detail says how much information to request from a sentinel.
type detail int

const (
	onlyAddress detail = iota
	withReplicas
	withPeers
)

// report is one sentinel's reply.
type report struct {
	master string
	epoch  uint64 // rises with each failover
	census census // the replica count; zero if only the address was requested
	err    error
}

// locate returns the master's address. It uses new connections to the sentinels, because existing ones may have hung.
func (s *sentinels) locate(ctx context.Context) (string, error) {
	clients := s.connect(s.addresses())
	defer closeAll(clients)
	return s.survey(ctx, clients, withPeers)
}

// dial connects to the master that the sentinels report.
func (s *sentinels) dial(ctx context.Context, try int) (*master, error) {
	if s.client != nil && try == 3 { // still failing, so the sentinels may have moved; check once
		s.rediscover(ctx)
	}
	address, err := s.locate(ctx)
	if err != nil {
		return nil, err
	}
	if s.client != nil {
		conf := loginOf(s.client)
		conf.Addr, conf.Dialer = address, nil
		return dial(ctx, *conf, s.nw)
	}
	c := s.conf
	conf := s.options(address, c.Username, c.Password)
	conf.DB, conf.Protocol = c.DB, c.Protocol
	conf.PoolFIFO, conf.PoolSize, conf.PoolTimeout = c.PoolFIFO, c.PoolSize, c.PoolTimeout
	conf.MinIdleConns, conf.MaxIdleConns, conf.MaxActiveConns = c.MinIdleConns, c.MaxIdleConns, c.MaxActiveConns
	conf.ConnMaxIdleTime, conf.ConnMaxLifetime = c.ConnMaxIdleTime, c.ConnMaxLifetime
	newer.Copy(conf, c, "MaxConcurrentDials", "ConnMaxLifetimeJitter")
	return dial(ctx, *conf, s.nw)
}

// options returns the options that the master and the sentinels have in common.
func (s *sentinels) options(address, user, password string) *redis.Options {
	c := s.conf
	return &redis.Options{
		Addr: address, Username: loginName(user, password), Password: password, TLSConfig: tlsFor(c.TLSConfig, address),
		ClientName: c.ClientName, DisableIdentity: c.DisableIdentity, IdentitySuffix: c.IdentitySuffix,
		Dialer: s.dialer, DialTimeout: c.DialTimeout, ReadTimeout: c.ReadTimeout, WriteTimeout: c.WriteTimeout,
		DialerRetries: max(*newer.Field[int](c, "DialerRetries"), 1), DialerRetryTimeout: *newer.Field[time.Duration](c, "DialerRetryTimeout"),
		MaxRetries: -1, ContextTimeoutEnabled: true,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}
}

func (s *sentinels) addresses() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.conf.SentinelAddrs, s.peers))))
}

func (s *sentinels) connect(addresses []string) (clients []*redis.SentinelClient) {
	for _, address := range addresses {
		clients = append(clients, redis.NewSentinelClient(complete(s.options(address, s.conf.SentinelUsername, s.conf.SentinelPassword), &s.nw.names)))
	}
	return clients
}

func closeAll(clients []*redis.SentinelClient) {
	for _, c := range clients {
		_ = c.Close() // only read, so the error doesn't matter
	}
}

// survey queries all sentinels concurrently, and returns the master's address from the report with the newest failover epoch.
func (s *sentinels) survey(ctx context.Context, clients []*redis.SentinelClient, want detail) (string, error) {
	reports := make(chan report, len(clients))
	for _, c := range clients {
		s.asking.Go(func() { reports <- s.ask(ctx, c, want) })
	}
	var best report
	var failures []error
	var enough <-chan time.Time
collect:
	for range clients {
		select {
		case r := <-reports:
			switch {
			case r.err != nil:
				failures = append(failures, s.explainFailure(r.err))
			case best.master == "":
				best, enough = r, time.After(stragglerTime)
			case r.epoch > best.epoch:
				best = r
			case r.master == best.master:
				best.census = best.census.merge(r.census)
			}
		case <-enough:
			break collect
		case <-ctx.Done():
			return "", fail(ctx.Err())
		}
	}
	if best.master == "" {
		return "", combineErrors(failures)
	}
	if want >= withReplicas {
		s.replicas.learn(best.master, best.census)
	}
	return best.master, nil
}

var errNoMaster = errors.New("no such master")

// explainFailure translates the error of a sentinel that didn't return the master's address, and adds advice.
func (s *sentinels) explainFailure(err error) error {
	switch {
	case errors.Is(err, errNoMaster):
		return fmt.Errorf("%w: redis: a sentinel does not know the master %q: check master_name", store.ErrInvalid, s.conf.MasterName)
	case answered(err, unknownCommand):
		return fmt.Errorf("%w: redis: the server is not a sentinel: specify the addresses of the sentinels, or remove master_name", store.ErrInvalid)
	case answered(err, noPermission):
		return fmt.Errorf("%w; add the missing rules with ACL SETUSER at each sentinel: a member needs %s", fail(err), sentinelCommands)
	case isPermanent(fail(err)):
		return fmt.Errorf("cannot query a sentinel: %w", fail(err))
	}
	return fail(fmt.Errorf("no sentinel reported the master's address: %w", err))
}

// ask queries one sentinel. Only the query for the address must succeed, because the user may not have permission for the others.
func (s *sentinels) ask(ctx context.Context, c *redis.SentinelClient, want detail) (r report) {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	name := s.conf.MasterName
	var counted string        // address of the master that r.census describes
	if want >= withReplicas { // ask first, so that the epoch is never newer than the address
		about, err := c.Master(ctx, name).Result()
		if _, answered := errors.AsType[redis.Error](err); err != nil && !answered {
			return report{err: err}
		}
		r.epoch, _ = strconv.ParseUint(about["config-epoch"], 10, 64) // 0 if unknown
		known, _ := strconv.Atoi(about["num-slaves"])                 // includes replicas that are down, and a former master
		r.census, counted = census{known: known, present: known}, net.JoinHostPort(about["ip"], about["port"])
		if want >= withPeers || known > 2 { // with at most two replicas the majority is fixed, so skip the long replies
			peers := c.Sentinels(ctx, name)
			s.savePeers(peers.Val())
			if replicas, err := c.Replicas(ctx, name).Result(); err == nil && peers.Err() == nil {
				r.census = sentinelCensus(replicas, peers.Val())
			}
		}
	}
	address, err := c.GetMasterAddrByName(ctx, name).Result()
	if errors.Is(err, redis.Nil) || err == nil && len(address) != 2 {
		err = errNoMaster
	}
	if err != nil {
		return report{err: err}
	}
	r.master = net.JoinHostPort(address[0], address[1])
	if r.master != counted { // a failover is in progress
		r.census.following = 0
	}
	return r
}

// savePeers remembers the addresses in a reply to SENTINEL SENTINELS.
func (s *sentinels) savePeers(others []map[string]string) {
	var peers []string
	for _, other := range others {
		peers = append(peers, net.JoinHostPort(other["ip"], other["port"]))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(peers) > 0 {
		s.peers = peers
	}
}

// startWatch starts polling the sentinels, and reconnects the link when they report a new master. Waiting for errors isn't enough, because
// the old master may keep answering.
func (s *sentinels) startWatch(link *redial.Link[*master]) {
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	s.stopWatch = func() { cancel(); watching.Wait() }
	watching.Go(func() {
		var addresses []string
		var clients []*redis.SentinelClient
		defer func() { closeAll(clients) }()
		for round := 1; ; round++ {
			retry.Sleep(ctx, askPause)
			if ctx.Err() != nil {
				return
			}
			if now := s.addresses(); !slices.Equal(now, addresses) {
				closeAll(clients)
				addresses, clients = now, s.connect(now)
			}
			if s.moved(ctx, clients, link, round%detailEvery == 0) {
				link.Redial()
			}
		}
	})
}

// moved reports whether the sentinels name a master other than the server that the store is connected to.
func (s *sentinels) moved(ctx context.Context, clients []*redis.SentinelClient, link *redial.Link[*master], detailed bool) bool {
	differs := func(want detail) bool {
		ctx, cancel := context.WithTimeout(ctx, requestTime)
		defer cancel()
		address, err := s.survey(ctx, clients, want)
		m, _ := link.Current()
		return err == nil && address != m.Options().Addr
	}
	return (detailed || differs(onlyAddress)) && differs(withReplicas) // compare failover epochs too, as a sentinel may be out of date
}
