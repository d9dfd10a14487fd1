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
	"github.com/tenure-go/tenure/store/internal/lookup"
)

// The options of a Sentinel client have only a dialer that leads to the master. But a master forgets the replicas from which it is cut
// off, so only the sentinels know the majority. The store finds them as they find each other: each announces itself on a channel of
// every server. Sentinels send their passwords to the addresses on that channel, too.
const (
	failoverAddr = "FailoverClient" // Options.Addr of a Sentinel client
	helloChannel = "__sentinel__:hello"
	// helloTime limits the wait for an announcement. Each sentinel sends one every 2 s.
	helloTime = 5 * time.Second
)

// hidesSentinels reports whether only the dialer of a Sentinel client leads to the master.
func (t target) hidesSentinels() bool {
	return t.server != nil && t.server.Addr == failoverAddr && t.server.Dialer != nil
}

// withSentinels replaces the options of a Sentinel client with its sentinels. With an error, it returns t.
func (t target) withSentinels(ctx context.Context) (target, error) {
	if !t.hidesSentinels() {
		return t, nil
	}
	found, err := discover(ctx, t.server)
	if err != nil {
		return t, fmt.Errorf("cannot ask the client's sentinels for the replicas: %w; allow +subscribe &%s, "+
			"give the sentinels and their password to OpenURL, or set Options.Replicas", err, helloChannel)
	}
	return target{sentinels: found, client: t.server}, nil
}

// discover returns the sentinels of a client, as soon as one of them has answered.
func discover(ctx context.Context, client *redis.Options) (*redis.FailoverOptions, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*helloTime) // the dialer may first wait for a silent sentinel
	defer cancel()
	conf := loginOf(client)
	conf.Username, conf.ContextTimeoutEnabled, conf.Dialer = loginName(conf.Username, conf.Password), true, onlyDirect(client)
	server := redis.NewClient(conf)
	defer func() { _ = server.Close() }() // it has only read
	hellos := server.Subscribe(ctx)
	defer func() { _ = hellos.Close() }()
	defer context.AfterFunc(ctx, func() { _ = hellos.Close() })() // a read does not watch its context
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
		fields := strings.Split(hello.Payload, ",") // host, port, ID, epoch, the name of the master, and more
		address := net.JoinHostPort(fields[0], fields[1])
		if asked[address] { // each has had its turn
			return nil, failure
		}
		asked[address] = true
		found, err := greet(ctx, client, address, fields[4])
		if err == nil || lasting(err) {
			return found, err
		}
		failure = err
	}
}

var errOwnDialer = fmt.Errorf("%w: redis: the client has a Dialer of its own", store.ErrInvalid)

// onlyDirect returns the dialer of a client, which fails if it adds a tunnel or TLS that the store's own connections would lack.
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

// greet asks a sentinel for the others. If it wants a login, greet tries that of the master.
func greet(ctx context.Context, client *redis.Options, address, name string) (*redis.FailoverOptions, error) {
	conf := &redis.FailoverOptions{
		MasterName: name, SentinelAddrs: []string{address}, DB: client.DB, TLSConfig: client.TLSConfig, ClientName: client.ClientName,
	}
	s := &sentinels{conf: conf, replicas: newQuorum(Options{}, true), names: new(lookup.Resolver)}
	defer s.names.Close()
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

// rediscover looks for the sentinels again. All may have new addresses, which only the program's client can look up.
func (s *sentinels) rediscover(ctx context.Context) {
	if found, err := discover(ctx, s.client); err == nil && found.MasterName == s.conf.MasterName {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.peers = found.SentinelAddrs
	}
}
