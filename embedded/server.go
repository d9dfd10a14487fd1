package embedded

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/snap"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store/etcdstore"
)

// Errors returned by this package. See also ErrInvalid, ErrOldData and ErrMajority.
var (
	// ErrInUse means that a data directory, address, server name or backup file is already in use.
	ErrInUse = errors.New("embedded: in use")
	// ErrOtherCluster means that the data directory or a peer belongs to another cluster or server, or has a different list of peers.
	ErrOtherCluster = errors.New("embedded: another cluster's")
	// ErrDamaged means that the data cannot be read.
	ErrDamaged = errors.New("embedded: data are damaged")
	// ErrRemoved means that the server was permanently removed from its cluster.
	ErrRemoved = errors.New("embedded: removed from the cluster")
	// ErrStopped means that the server is no longer running.
	ErrStopped = errors.New("embedded: server stopped")
	// ErrNoServer means that the cluster has no server with the given name.
	ErrNoServer = errors.New("embedded: no such server")
)

// Server is a running server. Its methods are safe for concurrent use.
type Server struct {
	conf  Config
	dir   *dir
	etcd  *embed.Etcd
	fatal *fatalState
	// served is true if the data directory shows that this server has served before.
	served bool
	// founder is true if this start creates a new cluster.
	founder bool

	// ctx stops the server's goroutines. It is canceled with the error that Err returns.
	ctx   context.Context
	end   context.CancelCauseFunc
	loops sync.WaitGroup

	copies []*tlsCopy // copies of TLS files, for etcd

	own    *clientv3.Client // in-process client for this server's etcd
	beside *beside

	grpc    grpcServers // the gRPC servers that etcd has started
	pending atomic.Bool // a restore is unfinished; see restored.go
	serving atomic.Bool // Start has reached a majority

	differing sync.Map // set of the IDs of peers whose data differs; see compare.go

	closing sync.Once
	closed  error
}

// Start starts a server and waits until it serves, which means that it knows etcd's leader and is a full member of its cluster. The first
// servers of a new cluster therefore wait for the others, until ctx ends. The log shows what they are waiting for.
//
// Errors: [ErrInvalid], [ErrInUse], [ErrOtherCluster], [ErrOldData], [ErrDamaged], [ErrRemoved], [ErrNoServer] if Replaces names an unknown
// server, [ErrMajority] if the cluster needs that server for its majority, and errors from ctx or the file system. After an error, nothing
// is left running, except that some etcd failures leave goroutines that cannot be stopped. In that case, exit the process.
func Start(ctx context.Context, conf Config) (*Server, error) {
	conf, err := conf.complete()
	if err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	d, err := openDir(ctx, conf.Dir, conf.Name, conf.Adopt)
	if err != nil {
		return nil, err
	}
	s := &Server{conf: conf, dir: d, fatal: newFatalState(conf.Logger)}
	s.beside = newBeside(s)
	s.pending.Store(d.marker.Backup != "")
	s.ctx, s.end = context.WithCancelCause(context.Background())
	if err := s.start(ctx); err != nil {
		s.end(err)
		_ = s.Close() // report the original error instead
		return nil, err
	}
	conf.Logger.Info("serving", "server", conf.Name, "clients", s.Endpoint())
	return s, nil
}

func (s *Server) start(ctx context.Context) error {
	initial, state := s.conf.initialCluster(), embed.ClusterStateFlagNew
	err := s.dir.checkWhole()
	switch {
	case err != nil:
	case s.dir.fresh && (len(s.conf.Join) > 0 || s.conf.Replaces != ""):
		initial, err = s.join(ctx)
		state = embed.ClusterStateFlagExisting
	case s.dir.adopted:
		err = s.dir.checkForeign(s.conf)
	}
	if err != nil {
		return err
	}
	if err := s.checkKnown(ctx); err != nil {
		return err
	}
	conf := s.etcdConfig(initial, state)
	for _, side := range []struct {
		whose string
		files TLS
		info  *transport.TLSInfo
	}{{"client", s.conf.ClientTLS, &conf.ClientTLSInfo}, {"peer", s.conf.PeerTLS, &conf.PeerTLSInfo}} {
		files, err := s.forEtcd(side.whose, side.files)
		if err != nil {
			return fmt.Errorf("%s TLS: %w", side.whose, err)
		}
		*side.info = files.info()
	}
	s.conf.warnOfExposure()
	if s.dir.fresh && state == embed.ClusterStateFlagNew {
		if err := s.awaitBootstrap(ctx, conf.PeerTLSInfo); err != nil {
			return err
		}
	}
	bypassProxies(initial)
	if err := s.launchJoined(ctx, conf); err != nil {
		return err
	}
	// Stop the gRPC requests before the database closes, even if etcd stops by itself. Etcd waits for attached goroutines before it closes
	// the database.
	s.raft().GoAttach(func() {
		<-s.raft().StoppingNotify()
		s.grpc.stop()
	})
	s.own = v3client.New(s.raft())
	s.loops.Go(s.watchEtcd)
	if err := s.awaitFlushed(ctx); err != nil {
		return err
	}
	if s.dir.adopted || s.dir.marker.Lost { // not earlier: the original etcd could still have been restarted and changed the data
		s.dir.marker.Lost = false
		if err := s.dir.mark(s.conf.Name); err != nil {
			return err
		}
	}
	if err := s.storeAddress(ctx); err != nil {
		return err
	}
	if err := s.promote(ctx); err != nil {
		return err
	}
	if err := s.finishRestore(ctx); err != nil {
		return err
	}
	s.markOrigin(ctx)
	s.serving.Store(true)
	s.beside.settle()
	s.loops.Go(s.monitor)
	s.loops.Go(s.beside.run)
	s.loops.Go(s.keepSpace)
	s.loops.Go(s.compareData)
	if len(s.copies) > 0 {
		s.loops.Go(s.keepCopies)
	}
	return nil
}

// awaitFlushed waits until etcd serves, and then commits its database. It runs under fatalState.catch, because any call into etcd may block
// forever after a failed write, such as on a full disk: etcd exits the writing goroutine without releasing its locks.
func (s *Server) awaitFlushed(ctx context.Context) error {
	err := s.fatal.catch(func() error {
		s.warnOfProxies()
		if err := s.await(ctx); err != nil {
			return err
		}
		s.raft().Backend().ForceCommit() // so that the next start sees that this server has served
		return nil
	})
	if _, fatal := errors.AsType[fatalError](err); fatal {
		return s.failure()
	}
	return err
}

// etcdConfig translates s.conf into etcd's configuration.
func (s *Server) etcdConfig(initial, state string) *embed.Config {
	c := embed.NewConfig()
	c.Name, c.Dir = s.conf.Name, s.conf.Dir
	c.InitialCluster, c.ClusterState, c.InitialClusterToken = initial, state, clusterToken
	c.ListenClientUrls = []url.URL{*s.conf.ClientTLS.url(s.conf.ListenClient)}
	if s.conf.ListenPlain != "" {
		c.ListenClientUrls = append(c.ListenClientUrls, *TLS{}.url(s.conf.ListenPlain))
	}
	c.AdvertiseClientUrls = []url.URL{*s.conf.ClientTLS.url(s.conf.Client)}
	c.ListenPeerUrls = nil
	if s.conf.ListenPeer != "" {
		c.ListenPeerUrls = []url.URL{*s.conf.PeerTLS.url(s.conf.ListenPeer)}
	}
	c.AdvertisePeerUrls = []url.URL{*s.conf.peerURL()}
	c.ElectionMs = uint(s.conf.ElectionTimeout.Milliseconds())
	c.TickMs = c.ElectionMs / 10
	c.QuotaBackendBytes = s.conf.Quota
	c.AutoCompactionMode, c.AutoCompactionRetention = embed.CompactorModePeriodic, s.conf.Retention.String()
	c.EnableGRPCGateway = false // Tenure does not need the JSON gateway
	c.ServiceRegister, c.UserHandlers = s.grpc.register(s.conf.ServiceRegister), s.conf.UserHandlers
	c.GRPCAdditionalServerOptions = append(append(s.interceptors(), s.conf.userCheck()...), grpc.WaitForHandlers(true)) // grpcServers.stop relies on WaitForHandlers
	c.ZapLoggerBuilder = embed.NewZapLoggerBuilder(newLogger(s.conf.Logger, s.fatal))
	return c
}

// launchWhenFree calls launch, retrying for up to a second while an address is in use. This server has just closed its own listeners on
// those addresses, and a child process between fork and exec may still hold copies of them.
func (s *Server) launchWhenFree(ctx context.Context, conf *embed.Config) error {
	for retries := 10; ; retries-- {
		err := s.launch(conf)
		if !errors.Is(err, syscall.EADDRINUSE) || retries == 0 || !retry.Sleep(ctx, 100*time.Millisecond) {
			return err
		}
	}
}

// launch starts etcd.
func (s *Server) launch(conf *embed.Config) error {
	started := make(chan *embed.Etcd, 1)
	err := s.fatal.catch(func() error {
		etcd, err := embed.StartEtcd(conf)
		started <- etcd
		return err
	})
	if _, fatal := errors.AsType[fatalError](err); fatal {
		return s.dir.damaged(err)
	}
	s.etcd = <-started
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.EADDRINUSE):
		return addressInUse(err)
	case s.dir.fresh && strings.Contains(err.Error(), "already been bootstrapped"): // etcd has no sentinel for this error
		return s.conf.lostData()
	case slices.ContainsFunc(corruptionErrors, func(damage error) bool { return errors.Is(err, damage) }):
		return s.dir.damaged(err)
	default:
		return fmt.Errorf("etcd: %w", err)
	}
}

func addressInUse(err error) error {
	return fmt.Errorf("%w: %w; stop the other program, or choose another address", ErrInUse, err)
}

// corruptionErrors are the errors that etcd returns for files that it cannot read.
var corruptionErrors = []error{
	wal.ErrCRCMismatch, wal.ErrFileNotFound, wal.ErrMetadataConflict, wal.ErrSliceOutOfRange, wal.ErrDecoderNotFound,
	wal.ErrSnapshotMismatch, wal.ErrSnapshotNotFound, snap.ErrCRCMismatch, snap.ErrNoSnapshot, io.ErrUnexpectedEOF, proto.Error,
}

// watchEtcd stops the server when etcd stops.
func (s *Server) watchEtcd() {
	select {
	case <-s.ctx.Done():
	case <-s.fatal.ch:
		s.end(s.failure())
	case err := <-s.etcd.Err():
		select {
		case <-s.raft().StoppingNotify(): // the listener failed only because etcd is stopping
			s.end(s.failure())
		default:
			s.end(fmt.Errorf("%w: %w", ErrStopped, err))
		}
	case <-s.raft().StopNotify():
		s.end(s.failure())
	}
}

// failure returns the reason why etcd stopped without a call to Close.
func (s *Server) failure() error {
	select {
	case <-s.fatal.ch:
		err := fmt.Errorf("%w: %w", ErrStopped, s.fatal.err)
		if errors.Is(err, syscall.ENOSPC) {
			err = fmt.Errorf("%w: make room on the disk of %s, and start the server again", err, s.conf.Dir)
		}
		if strings.Contains(err.Error(), "corrupted, truncated, or lost") { // raft has no sentinel for this error
			err = fmt.Errorf("%w; the data is missing writes that this server has acknowledged: %s", err, s.rebuildAdvice())
		}
		return err
	default:
	}
	if s.fatal.removed.Load() || s.raft().IsIDRemoved(uint64(s.raft().MemberID())) {
		return s.removed()
	}
	return fmt.Errorf("%w: etcd stopped, which happens if a peer has removed or replaced this server: in that case, %s", ErrStopped, s.rebuildAdvice())
}

func (s *Server) removed() error {
	return fmt.Errorf("%w: server %q: to add it again, %s", ErrRemoved, s.conf.Name, s.rebuildAdvice())
}

// rebuildAdvice tells the user how to rejoin the cluster. It says to move the data rather than delete it, because it may be the last good
// copy.
func (s *Server) rebuildAdvice() string {
	return fmt.Sprintf("wait until the other servers are serving, move %s away, and start this server with --replaces %s", s.dir.data(), s.conf.Name)
}

// await waits until etcd serves.
func (s *Server) await(ctx context.Context) error {
	ticker := time.NewTicker(s.conf.ElectionTimeout)
	defer ticker.Stop()
	told := ""
	for first := true; ; first = false {
		waits, err := s.checkPeers(ctx)
		if err != nil {
			return err
		}
		if waits != told && !first {
			s.conf.Logger.Info("not serving yet", "server", s.conf.Name, "waits", waits)
			told = waits
		}
		select {
		case <-s.raft().ReadyNotify():
			return nil
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		case <-ctx.Done():
			return fmt.Errorf("server %q does not serve yet: waiting %s: %w", s.conf.Name, waits, ctx.Err())
		case <-ticker.C:
		}
	}
}

// Name returns the server's name.
func (s *Server) Name() string { return s.conf.Name }

// Endpoint returns the URL at which clients reach this server.
func (s *Server) Endpoint() string {
	return s.conf.ClientTLS.url(s.conf.Client).String()
}

// Store opens the store under a key prefix (see etcdstore.Config). It connects only to this server, so every answer proves that this server
// works. If the server fails, a member that uses this store loses its terms, even if the other servers still work. The caller must close
// the store before the server.
func (s *Server) Store(ctx context.Context, prefix string) (*etcdstore.Store, error) {
	return s.open(ctx, etcdstore.Config{Prefix: prefix})
}

// Reader is like Store, but read-only. It works even if the database is full or the cluster has no leader. In these cases answers may be
// out of date, and stale is called for each such answer. See etcdstore.Config.
func (s *Server) Reader(ctx context.Context, prefix string, stale func(error)) (*etcdstore.Store, error) {
	return s.open(ctx, etcdstore.Config{Prefix: prefix, ReadOnly: true, Stale: stale})
}

func (s *Server) open(ctx context.Context, conf etcdstore.Config) (_ *etcdstore.Store, err error) {
	conf.Endpoints = []string{s.Endpoint()}
	conf.TLS, err = s.conf.ClientTLS.client()
	if err != nil {
		return nil, err
	}
	return etcdstore.Open(ctx, conf)
}

// Done returns a channel that is closed when the server has stopped or has failed. Err returns
// the reason.
func (s *Server) Done() <-chan struct{} { return s.ctx.Done() }

// Err returns nil while the server runs. After that it returns [ErrStopped] or [ErrRemoved],
// wrapped with the reason.
func (s *Server) Err() error { return context.Cause(s.ctx) }

// Close stops the server. If the server is etcd's leader, it first transfers the leadership to another server, which takes at most two
// election timeouts. After that, Close returns within 10 s. A second call waits for the first and returns the same error.
func (s *Server) Close() error {
	s.closing.Do(func() {
		s.end(ErrStopped)
		s.loops.Wait()
		if s.etcd != nil {
			s.closed = s.stopEtcd()
		}
		s.closed = errors.Join(s.closed, s.dir.close())
	})
	return s.closed
}

// stopBound is how long Close waits for etcd to stop. Only a failed etcd takes longer.
const stopBound = 10 * time.Second

func (s *Server) stopEtcd() error {
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.passOn()        // covered by the timeout, because a failed etcd may still hold its membership lock
		_ = s.own.Close() // cannot fail: the client has no connection
		s.grpc.stop()
		s.raft().HardStop() // etcd.Close alone would spend a long time trying to transfer leadership
		s.etcd.Close()
	}()
	bound := time.NewTimer(2*s.conf.ElectionTimeout + stopBound)
	defer bound.Stop()
	select {
	case <-done:
		return nil
	case <-bound.C:
		return fmt.Errorf("%w: etcd did not stop within %v; exit the process", ErrStopped, stopBound)
	}
}

// passOn transfers etcd's leadership to another server, if this one has it, so that the cluster need not wait for an election.
func (s *Server) passOn() {
	if s.raft().Leader() != s.raft().MemberID() || len(s.Members()) == 1 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*s.conf.ElectionTimeout)
	defer cancel()
	if err := s.moveAway(ctx); err != nil {
		s.conf.Logger.Info("could not transfer etcd's leadership", "server", s.conf.Name, "error", err)
	}
}

func (s *Server) raft() *etcdserver.EtcdServer { return s.etcd.Server }
