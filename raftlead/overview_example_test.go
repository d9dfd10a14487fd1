package raftlead_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"time"

	"github.com/hashicorp/raft"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/raftlead"
)

// This cluster has one server. In a larger one, every server does the same, and the function runs on the leader.
func Example() {
	conf := raft.DefaultConfig()
	conf.LocalID, conf.LogOutput = "a", io.Discard
	const timeout = 200 * time.Millisecond // for a quick first election
	conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = timeout, timeout, timeout/2
	addr, transport := raft.NewInmemTransport("")
	logs, snapshots := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	servers := raft.Configuration{Servers: []raft.Server{{ID: conf.LocalID, Address: addr}}}
	if err := raft.BootstrapCluster(conf, logs, logs, snapshots, transport, servers); err != nil {
		log.Fatal(err)
	}

	witness := raftlead.NewWitness(transport)
	r, err := raft.NewRaft(conf, &raft.MockFSM{}, logs, logs, snapshots, witness.Transport())
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = r.Shutdown().Error() }()
	elector, err := raftlead.New(r, conf.LocalID, witness, raftlead.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer elector.Close()

	var token tenure.Token
	err = elector.Lead(context.Background(), func(_ context.Context, t tenure.Term) error {
		token = t.Token() // a real function works until its context ends
		return nil
	})
	fmt.Println("has led:", token > 0, err)
	// Output: has led: true <nil>
}
