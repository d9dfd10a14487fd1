package embedded

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.uber.org/zap"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// Etcd starts voting as soon as it is launched. A server that has lost its data could then form a majority with an outdated peer, and
// acknowledged writes would be lost. So a server without data does not launch etcd right away. It answers its peers with a placeholder HTTP
// server, polls them, and acts on the first row that applies:
//
//	the peers that answer                                    this server
//	-------------------------------------------------------  --------------------------------------------------
//	one remembers that this server has served before         fails, and sets Lost in its marker file
//	one has a different list of peers                        fails
//	none has seen any server serve, and they form a          launches etcd: the cluster is new
//	majority together with this server
//	all run etcd, and form a majority without this server    launches etcd: this is its first start
//	anything else                                            waits
//
// Invariants:
//
//   - A server that has lost its data votes only if a majority of the servers have lost theirs, and no other server answers.
//   - A server marked Lost never starts a new cluster. It may join one, or be restored.
//   - A server with data from before it first served, such as an old disk image, skips this table. known.go guards against it.

// emptyHeader marks the reply of a server that has no data and is waiting for its peers. Its value is the ID of the cluster that the server
// would start.
const emptyHeader = "X-Tenure-Empty"

var errEmpty = errors.New("it has no data, and is waiting for its peers")

// newCluster returns the cluster that this configuration would create. backup identifies the backup being restored, or is empty.
func (c Config) newCluster(backup string) (*membership.RaftCluster, error) {
	urls, err := types.NewURLsMap(c.initialCluster())
	if err != nil {
		return nil, invalid("list of peers: %w", err)
	}
	own, err := membership.NewClusterFromURLsMap(zap.NewNop(), clusterToken+backup, urls)
	if err != nil {
		return nil, invalid("list of peers: %w", err)
	}
	return own, nil
}

// awaits reports whether the peer belongs to the given new cluster, and has not yet seen the named server serve.
func (a peerAnswer) awaits(cluster *membership.RaftCluster, name string) bool {
	m := a.member(name)
	return a.cluster == cluster.ID().String() && m != nil && !hasServed(m)
}

// checkNew returns an error if a peer is running on data other than this backup, in which case the restore must not proceed.
func (c Config) checkNew(ctx context.Context, backup string) error {
	own, err := c.newCluster(backup)
	if err != nil {
		return err
	}
	for _, a := range c.askPeers(ctx, c.otherPeers()) {
		if a.err == nil && !a.awaits(own, c.Name) {
			return fmt.Errorf("%w: server %s is running with data that is not from this backup; stop all servers, and restore the same backup with the same peers on each host; "+
				"if the others have a majority, start this server with --replaces %s instead of --restore",
				ErrOtherCluster, a.name, c.Name)
		}
	}
	return nil
}

// awaitBootstrap blocks until it is safe for a server without data to launch etcd.
func (s *Server) awaitBootstrap(ctx context.Context, peerTLS transport.TLSInfo) error {
	s.founder = true // judgeBootstrap clears this if the cluster already exists
	own, err := s.conf.newCluster("")
	if err != nil || len(s.conf.otherPeers()) == 0 {
		return err
	}
	if s.dir.marker.Lost {
		return s.conf.lostData()
	}
	stop, err := s.answerAsEmpty(own, peerTLS)
	if err != nil {
		return err
	}
	defer stop()
	return s.awaitPeers(ctx, s.conf.otherPeers(), func(answers []peerAnswer) (string, error) { return s.judgeBootstrap(own, answers) })
}

// judgeBootstrap applies the table at the top of this file. It returns what the server is waiting for, or "" if it may launch etcd.
func (s *Server) judgeBootstrap(own *membership.RaftCluster, answers []peerAnswer) (waits string, err error) {
	var away []string
	running, empty, isNew := 0, 1, true
	for _, a := range answers {
		begun := slices.ContainsFunc(a.members, hasServed)
		switch {
		case a.err != nil && !errors.Is(a.err, errEmpty):
		case a.awaits(own, s.conf.Name) && a.err != nil:
			empty++
		case a.awaits(own, s.conf.Name):
			running++
			isNew = isNew && !begun
		case list(a.members) == list(own.Members()), begun && a.member(s.conf.Name) != nil:
			s.dir.marker.Lost = true
			return "", errors.Join(s.conf.lostData(), s.dir.mark(s.conf.Name))
		default:
			return "", s.conf.otherList(a, own.Members())
		}
		if a.err != nil {
			away = append(away, fmt.Sprintf("%s (%v)", a.name, a.err))
		}
	}
	s.founder = isNew
	size := len(answers) + 1
	switch {
	case isNew && 2*(running+empty) > size, 2*running > size:
		return "", nil
	case isNew:
		return "for " + strings.Join(away, ", "), nil
	}
	return "for " + strings.Join(away, ", ") + ", because a server without data needs a majority of the other servers; " +
		"start them, or, if they are lost, restore a backup of a running server on all hosts", nil
}

// answerAsEmpty listens on the peer address, and tells the peers that this server has no data, until stop is called.
func (s *Server) answerAsEmpty(own *membership.RaftCluster, peerTLS transport.TLSInfo) (stop func(), err error) {
	listener, err := transport.NewListener(s.conf.ListenPeer, s.conf.peerURL().Scheme, &peerTLS)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, addressInUse(err)
	}
	if err != nil {
		return nil, fmt.Errorf("listen for peers: %w", err)
	}
	server := &http.Server{ReadHeaderTimeout: peerTimeout, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(emptyHeader, own.ID().String())
		w.WriteHeader(http.StatusServiceUnavailable)
		_ = json.NewEncoder(w).Encode(own.Members()) // on failure, the peer retries
	})}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // Serve closes the listener
	return func() {
		_ = server.Close() // if the address stays in use, etcd reports it
		serving.Wait()
	}, nil
}

// awaitPeers polls the peers until the judge callback returns an error or reports nothing left to wait for. From the second poll on,
// awaitPeers logs each new reason for waiting.
func (s *Server) awaitPeers(ctx context.Context, urls map[string]string, judge func([]peerAnswer) (waits string, err error)) error {
	for before, told := "", ""; ; {
		waits, err := judge(s.conf.askPeers(ctx, urls))
		if err != nil || waits == "" && ctx.Err() == nil {
			return err
		}
		if before != "" && waits != told && ctx.Err() == nil {
			s.conf.Logger.Info("not serving yet", "server", s.conf.Name, "waits", waits)
			told = waits
		}
		if ctx.Err() == nil {
			before = waits
		}
		if !retry.Sleep(ctx, s.conf.ElectionTimeout) {
			return fmt.Errorf("server %q does not serve yet: waiting %s: %w", s.conf.Name, cmp.Or(before, "for its peers"), ctx.Err())
		}
	}
}

// originKey holds a random value that is written when a cluster is created, and survives restores. It identifies the cluster better than
// etcd's cluster ID, which is derived from the addresses and so repeats after all data is lost. A cluster may have been created without the key.
const originKey = "tenure.servers/origin"

func (s *Server) markOrigin(ctx context.Context) {
	if !s.founder {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	absent := clientv3.Compare(clientv3.CreateRevision(originKey), "=", 0)
	// Ignore errors: without the key, Backup falls back to comparing revisions.
	_, _ = s.own.Txn(ctx).If(absent).Then(clientv3.OpPut(originKey, rand.Text())).Commit()
}

// lostData returns the error for a server that is a known member of its cluster, but has lost its data.
func (c Config) lostData() error {
	return fmt.Errorf("%w: the cluster knows server %q, but data directory %s has no data: start the server with its data; if that is lost, start "+
		"the other servers, and then this one with --replaces %[2]s, to join in place of it; if most servers have lost their data, restore a backup on all hosts; "+
		"only if you want a new, empty cluster, stop all old servers and delete %[4]s", ErrOtherCluster, c.Name, c.Dir, filepath.Join(c.Dir, markerFile))
}
