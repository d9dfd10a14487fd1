package redisstore

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/store"
)

// A go-redis Sentinel client doesn't expose its sentinels: its options contain only a dialer that connects to the master. The store needs
// the sentinels to work out how many replicas make a majority, because a master forgets replicas that it is cut off from. So it discovers
// them the way they discover each other: each sentinel announces itself on a pub/sub channel of every server. Trusting those addresses adds
// no risk, because sentinels already send their passwords to them.
const (
	failoverAddr = "FailoverClient" // Options.Addr of a Sentinel client
	helloChannel = "__sentinel__:hello"
	// helloTime limits the wait for an announcement. Each sentinel sends one every 2 s.
	helloTime = 5 * time.Second
)

// hidesSentinels reports whether t came from a go-redis Sentinel client, whose options contain a dialer for the master but no sentinel
// addresses.
func (t target) hidesSentinels() bool {
	return t.server != nil && t.server.Addr == failoverAddr && t.server.Dialer != nil
}

// withSentinels returns a target with the discovered sentinels if t came from a Sentinel client. Otherwise, or on error, it returns t
// unchanged.
func (t target) withSentinels(ctx context.Context) (target, error) {
	if !t.hidesSentinels() {
		return t, nil
	}
	found, err := discover(ctx, t.server)
	if err != nil {
		return t, fmt.Errorf("cannot ask the client's sentinels for the replicas: %w; allow +subscribe &%s, "+
			"pass the sentinels and their password to OpenURL, or set Options.Replicas", err, helloChannel)
	}
	return target{sentinels: found, client: t.server}, nil
}

// discover listens for sentinel announcements on the client's master, and returns the sentinels as soon as one of them responds.
func discover(ctx context.Context, client *redis.Options) (*redis.FailoverOptions, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*helloTime) // the client's dialer may first wait on a hung sentinel
	defer cancel()
	conf := loginOf(client)
	conf.Username, conf.ContextTimeoutEnabled, conf.Dialer = loginName(conf.Username, conf.Password), true, onlyDirect(client)
	server := redis.NewClient(conf)
	defer func() { _ = server.Close() }() // only read, so the error doesn't matter
	hellos := server.Subscribe(ctx)
	defer func() { _ = hellos.Close() }()
	defer context.AfterFunc(ctx, func() { _ = hellos.Close() })() // go-redis doesn't abort a read when ctx ends
	if err := hellos.Subscribe(ctx, helloChannel); errors.Is(err, errOwnDialer) {
		return nil, errOwnDialer
	} else if err != nil {
		return nil, fail(err)
	}
	var failure error
	for asked := map[string]bool{}; ; {
		event, err := hellos.ReceiveTimeout(ctx, helloTime)
		if err != nil {
			return nil, cmp.Or(failure, fail(cmp.Or(ctx.Err(), err)))
		}
		hello, ok := event.(*redis.Message)
		if !ok || strings.Count(hello.Payload, ",") < 4 {
			continue
		}
		fields := strings.Split(hello.Payload, ",") // host, port, ID, epoch, master name, ...
		address := net.JoinHostPort(fields[0], fields[1])
		if asked[address] { // announcements are repeating, so every sentinel has been tried
			return nil, failure
		}
		asked[address] = true
		found, err := listSentinels(ctx, client, address, fields[4])
		if err == nil || isPermanent(err) {
			return found, err
		}
		failure = err
	}
}

var errOwnDialer = fmt.Errorf("%w: redis: the client has a custom Dialer", store.ErrInvalid)

// onlyDirect wraps the client's dialer so that it fails with errOwnDialer if the dialer adds its own tunnel or TLS. The store's direct
// connections to the discovered addresses would bypass those.
func onlyDirect(client *redis.Options) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := client.Dialer(ctx, network, address)
		_, plain := conn.(*net.TCPConn)
		_, encrypted := conn.(*tls.Conn)
		if err != nil || plain && client.TLSConfig == nil || encrypted && client.TLSConfig != nil {
			return conn, err
		}
		return nil, errors.Join(errOwnDialer, conn.Close())
	}
}

// listSentinels asks the sentinel at address for the other sentinels. If it requires a login, listSentinels tries the master's credentials.
func listSentinels(ctx context.Context, client *redis.Options, address, name string) (*redis.FailoverOptions, error) {
	conf := &redis.FailoverOptions{
		MasterName: name, SentinelAddrs: []string{address}, DB: client.DB, TLSConfig: client.TLSConfig, ClientName: client.ClientName,
	}
	s := &sentinels{conf: conf, replicas: newQuorum(Options{}, true), nw: new(network)}
	defer s.nw.names.Close()
	defer s.asking.Wait()
	_, err := s.locate(ctx)
	if errors.Is(err, store.ErrDenied) && client.Password != "" {
		conf.SentinelUsername, conf.SentinelPassword = client.Username, client.Password
		_, err = s.locate(ctx)
	}
	if err != nil {
		return nil, err
	}
	conf.SentinelAddrs = s.addresses()
	return conf, nil
}

// rediscover repeats discovery through the application's client. All sentinels may have moved to new addresses, and only that client knows
// the host names to look up.
func (s *sentinels) rediscover(ctx context.Context) {
	if found, err := discover(ctx, s.client); err == nil && found.MasterName == s.conf.MasterName {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.peers = found.SentinelAddrs
	}
}
