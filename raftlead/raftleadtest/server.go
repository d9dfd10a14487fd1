package raftleadtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/raftlead"
)

// Server is one server of a Cluster. Its stores survive Shutdown; Start recreates everything else.
type Server struct {
	c         *Cluster
	id        raft.ServerID
	address   raft.ServerAddress
	votes     bool
	first     raft.Transport // the user-supplied transport for the first start, if any
	logs      *logs
	stable    *raft.InmemStore
	snapshots *raft.InmemSnapshotStore

	mu      sync.Mutex
	run     *run // the current or most recent run; nil before the first start
	down    bool
	cut     bool   // disconnected by Disconnect
	out     bool   // disconnected by Depose, until raft steps down
	deposed uint64 // the raft term in which the server was last deposed
	hold    *Hold
}

// A run holds the parts of a server that last from one start to the next shutdown.
type run struct {
	net     *raft.InmemTransport // nil if the user supplies the transport
	fsm     *fsm
	witness *raftlead.Witness
	raft    *raft.Raft
	elector *raftlead.Elector
	led     chan struct{} // closed once ClusterOptions.Lead will not be called again
}

func newServer(c *Cluster, id raft.ServerID) (*Server, error) {
	s := &Server{c: c, id: id, address: "memory:" + raft.ServerAddress(id), down: true,
		stable: raft.NewInmemStore(), snapshots: raft.NewInmemSnapshotStore()}
	s.logs = &logs{LogStore: raft.NewInmemStore(), stored: s.stored}
	if c.opts.Logs != nil {
		s.logs.LogStore = c.opts.Logs(id)
	}
	if c.opts.Transport != nil { // create the transport now, because all servers need its address
		var err error
		s.first, err = c.opts.Transport(id)
		if err != nil {
			return nil, fmt.Errorf("transport of server %q: %w", id, err)
		}
		s.address = s.first.LocalAddr()
	}
	return s, nil
}

// transport returns the transport to start the server with. The second result is the same transport if it is the built-in in-memory one,
// and nil otherwise.
func (s *Server) transport() (raft.Transport, *raft.InmemTransport, error) {
	if s.c.opts.Transport == nil {
		_, net := raft.NewInmemTransportWithTimeout(s.address, scaled(5*DefaultRaftTimeout, s.c.scale))
		return net, net, nil
	}
	if first := s.first; first != nil {
		s.first = nil
		return first, nil, nil
	}
	t, err := s.c.opts.Transport(s.id)
	if err == nil && t.LocalAddr() != s.address {
		err = errors.Join(invalid("transport moved to %q; use the address %q that the others know", t.LocalAddr(), s.address), closeTransport(t))
	}
	return t, nil, err
}

// ID returns the server's ID.
func (s *Server) ID() raft.ServerID { return s.id }

// Raft returns the server's raft, which is new after each start.
func (s *Server) Raft() *raft.Raft { return s.current().raft }

// Elector returns the server's Elector, which is new after each start.
func (s *Server) Elector() *raftlead.Elector { return s.current().elector }

// Witness returns the server's Witness, which is new after each start.
func (s *Server) Witness() *raftlead.Witness { return s.current().witness }

// FSM returns the state machine that ClusterOptions.FSM returned for the most recent start.
func (s *Server) FSM() raft.FSM { return s.current().fsm.FSM }

// Counts holds the numbers of commands, snapshots and restores that an FSM has processed.
type Counts struct {
	// Commands is the number of commands in the FSM's state, including those restored from a snapshot.
	Commands int
	// Snapshots and Restores are counted since the server's last start.
	Snapshots, Restores int
}

// Counts returns the counts for the server's current FSM.
func (s *Server) Counts() Counts { return s.current().fsm.counted() }

func (s *Server) current() *run {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.run
}

func (s *Server) up() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.down
}

// reachable reports whether the server is up and connected.
func (s *Server) reachable() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.down && !s.cut && !s.out
}

func (s *Server) config() *raft.Config {
	conf := raft.DefaultConfig()
	timeout := scaled(DefaultRaftTimeout, s.c.scale)
	conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = timeout, timeout, timeout
	conf.CommitTimeout = timeout / 40
	conf.MaxAppendEntries = 1
	conf.LogOutput = io.Discard
	if s.c.opts.Config != nil {
		s.c.opts.Config(s.id, conf)
	}
	conf.LocalID = s.id
	return conf
}

func (s *Server) bootstrap(members raft.Configuration) error {
	_, net := raft.NewInmemTransport(s.address)
	if err := raft.BootstrapCluster(s.config(), s.logs, s.stable, s.snapshots, net, members); err != nil {
		return fmt.Errorf("bootstrap server %q: %w", s.id, err)
	}
	return nil
}

// Start starts a server again after Shutdown, with its stored data.
//
// Errors: ErrUnknown, ErrClosed, tenure.ErrInvalid if the server is up, and errors of raft and
// of package raftlead.
func (c *Cluster) Start(id raft.ServerID) error {
	s, err := c.server(id)
	if err == nil {
		err = s.start()
	}
	if err != nil {
		return fmt.Errorf("start server %q: %w", id, err)
	}
	return nil
}

func (s *Server) start() (err error) {
	if s.up() {
		return invalid("the server is already running; shut it down first")
	}
	r := &run{led: make(chan struct{})}
	var net raft.Transport
	net, r.net, err = s.transport()
	if err != nil {
		return err
	}
	r.witness = raftlead.NewWitness(faulty(net, s))
	r.fsm = &fsm{FSM: s.c.opts.FSM(s.id), s: s}
	r.raft, err = raft.NewRaft(s.config(), r.fsm.withOptionalInterfaces(), s.logs, s.stable, s.snapshots, r.witness.Transport())
	if err != nil {
		return errors.Join(err, closeTransport(net))
	}
	opts := s.c.opts.Elector
	opts.NeverExit = true // all servers share the test's process
	r.elector, err = raftlead.New(r.raft, s.id, r.witness, opts)
	if err == nil {
		err = s.c.tracker.Track(s.id, r.elector)
	}
	if err != nil {
		if r.elector != nil {
			r.elector.Close()
		}
		ctx, cancel := s.c.bound(context.Background())
		defer cancel()
		return errors.Join(err, ask(ctx, r.raft.Shutdown))
	}
	if lead := s.c.opts.Lead; lead == nil {
		close(r.led)
	} else {
		go r.lead(func(ctx context.Context, t tenure.Term) error { return lead(ctx, s.id, t) })
	}
	for _, other := range s.c.servers {
		if other != s && other.up() && r.net != nil {
			r.net.Connect(other.address, other.current().net)
			other.current().net.Connect(s.address, r.net)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.run, s.down = r, false
	return nil
}

// lead calls work in each term, until the Elector is closed or raft shuts down.
func (r *run) lead(work func(context.Context, tenure.Term) error) {
	defer close(r.led)
	for {
		err := r.elector.Lead(context.Background(), work)
		if errors.Is(err, raftlead.ErrClosed) || errors.Is(err, raftlead.ErrShutdown) {
			return
		}
	}
}

// Shutdown stops a server. To the other servers it looks like a crash: they are not notified, and may be missing entries that the server
// has committed; see Settle. If the server holds a term, the term ends with raftlead.ErrClosed. Shutdown returns once the server has
// stopped completely.
//
// Errors: ErrUnknown, tenure.ErrInvalid if the server is not up, ErrTimeout if its raft or its ClusterOptions.Lead function does not stop,
// and the error of ctx.
func (c *Cluster) Shutdown(ctx context.Context, id raft.ServerID) error {
	s, err := c.server(id)
	if err == nil && !s.up() {
		err = invalid("the server is not running")
	}
	if err != nil {
		return fmt.Errorf("shut down server %q: %w", id, err)
	}
	return c.shutdown(ctx, s)
}

func (c *Cluster) shutdown(ctx context.Context, s *Server) error {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	s.goDown()
	r := s.current()
	if r == nil {
		return nil
	}
	r.elector.Close() // close first: raft may never complete a barrier submitted during its shutdown
	if err := ask(ctx, r.raft.Shutdown); err != nil {
		return fmt.Errorf("shut down server %q: its raft is still running: %w", s.id, err)
	}
	for what, over := range map[string]<-chan struct{}{"Lead is still running": r.led, "the Tracker is still following it": c.tracker.Ended(s.id)} {
		select {
		case <-over:
		case <-ctx.Done():
			return fmt.Errorf("shut down server %q: %s: %w", s.id, what, context.Cause(ctx))
		}
	}
	return nil
}

// goDown marks the server as down, so that it can no longer send or receive messages.
func (s *Server) goDown() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = true
	s.endHold(errCut)
}
