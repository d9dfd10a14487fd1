package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/etcdstore"
)

const (
	clusterName = "scheduler"
	// ttl is how long a crashed leader keeps its leadership. nodeTTL is how long a crashed node still counts as alive and keeps its jobs.
	ttl     = 4 * time.Second
	nodeTTL = 3 * time.Second
	// tick is how often the leader assigns jobs.
	tick = 250 * time.Millisecond
)

// nodeConfig holds the settings of a node's process.
type nodeConfig struct {
	id      string
	store   string        // the URL of an etcd server
	results string        // the file for the results
	work    time.Duration // how long a job takes
}

func (c nodeConfig) args() []string {
	return []string{"node", "-id", c.id, "-store", c.store, "-results", c.results, "-work", c.work.String()}
}

func parseNode(args []string) (nodeConfig, error) {
	var c nodeConfig
	flags := flag.NewFlagSet("scheduler node", flag.ContinueOnError)
	flags.StringVar(&c.id, "id", "", "the node's ID")
	flags.StringVar(&c.store, "store", "", "`URL` of an etcd server")
	flags.StringVar(&c.results, "results", "", "`file` to which each job appends a line")
	flags.DurationVar(&c.work, "work", 0, "duration of a job")
	err := flags.Parse(args)
	return c, err
}

// node is one node of the scheduler.
type node struct {
	nodeConfig
	jobs    jobs
	cluster cluster.Node
	dealt   chan hand // delivers the lists of jobs that the leader assigns to this node

	// Used only while leading: the term in which jobs were last assigned, and the job list (hand) last published for each node.
	term      tenure.Token
	published map[string][]byte
}

// runNode is the main function of a node's process.
func runNode(c nodeConfig) error {
	ctx, stop := nodeContext()
	defer stop()
	st, err := etcdstore.Open(ctx, etcdstore.Config{Endpoints: []string{c.store}})
	if err != nil {
		return err
	}
	return errors.Join(serve(ctx, st, c), st.Close())
}

// nodeContext returns a context that is canceled on SIGTERM or when standard input ends. The latter happens when the parent process exits
// for any reason.
func nodeContext() (context.Context, context.CancelFunc) {
	signal.Ignore(os.Interrupt) // Ctrl-C reaches every process; let the parent decide when we stop
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	ctx, cancel := context.WithCancel(ctx)
	go func() { // may run until the process exits, because a pipe read cannot be interrupted
		_, _ = os.Stdin.Read(make([]byte, 1)) // nothing is ever written, so this blocks until EOF
		cancel()
	}()
	return ctx, func() { cancel(); stop() }
}

// serve runs a node of the cluster until ctx ends.
func serve(ctx context.Context, st store.Store, c nodeConfig) error {
	n := &node{nodeConfig: c, jobs: jobsIn(st), dealt: make(chan hand)}
	member, err := cluster.New(st, clusterName, c.id, cluster.Options{
		TTL: ttl, NodeTTL: nodeTTL, Tick: tick,
		Leader: n.deal,
		Trace: &cluster.Trace{
			Routine:  n.logDealError,
			Lost:     func(err error) { n.say("is cut off: %v", err) },
			Rejoined: func(int) { n.say("is back") },
		},
	})
	if err != nil {
		return err
	}
	n.cluster = member
	err = member.Start(ctx) // waits for the session of an earlier process with this ID to end
	switch {
	case ctx.Err() != nil:
		return member.Close()
	case err != nil:
		return err
	}
	n.say("joins")
	ctx, cancel := context.WithCancel(ctx)
	listened := make(chan error, 1)
	go func() {
		defer cancel() // stop working if listen fails
		listened <- n.listen(ctx)
	}()
	n.work(ctx)
	return errors.Join(<-listened, member.Close())
}

// say prints a line for the user.
func (n *node) say(format string, args ...any) {
	say("%s (pid %d) %s", n.id, os.Getpid(), fmt.Sprintf(format, args...))
}

func (n *node) logDealError(r cluster.RoutineInfo) {
	if r.Err != nil {
		n.say("failed to assign jobs: %v", r.Err)
	}
}
