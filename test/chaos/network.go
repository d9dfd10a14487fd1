//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
)

// enteredEnv is set in a process that has its own network namespace.
const enteredEnv = "TENURE_CHAOS_ENTERED"

func entered() bool { return os.Getenv(enteredEnv) != "" }

// network has a host for this process, and one for each server and worker. It lasts as long as the process.
type network struct {
	address          string // of this process
	servers, workers []*nettest.Host
}

// newNetwork creates the hosts. Call it once, in a process with its own network namespace.
func newNetwork(servers, workers int) (*network, error) {
	all, err := nettest.Start()
	if err != nil {
		return nil, err
	}
	add := func(letter string, count int) (hosts []*nettest.Host) {
		for i := range count {
			h, failed := all.Add(fmt.Sprint(letter, i+1))
			hosts, err = append(hosts, h), errors.Join(err, failed)
		}
		return hosts
	}
	n := &network{servers: add("e", servers), workers: add("w", workers)}
	if err == nil {
		n.address, err = all.AddSelf()
	}
	return n, err
}

func direction(sent, received bool) (d nettest.Direction) {
	if sent {
		d |= nettest.Sent
	}
	if received {
		d |= nettest.Received
	}
	return d
}

// isolate drops what a server sends to the others, what it receives from them, or both.
func (n *network) isolate(server int, sent, received bool) error {
	others := slices.Delete(slices.Clone(n.servers), server, server+1)
	return n.servers[server].Cut(direction(sent, received), others...)
}

func (n *network) rejoin() error {
	var errs []error
	for _, h := range n.servers {
		errs = append(errs, h.Heal())
	}
	return errors.Join(errs...)
}

// hosts returns the hosts of the servers.
func (n *network) hosts() (all []etcdtest.Host) {
	for _, h := range n.servers {
		all = append(all, etcdtest.Host{Address: h.Address, Command: h.Before()})
	}
	return all
}
