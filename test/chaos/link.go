//go:build unix

package main

import (
	"errors"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
)

// link connects one worker to etcd. It has its own proxy for each server and, if there is a network
// of namespaces, its own host.
type link struct {
	proxies []*testenv.Proxy // in the order of the cluster's members
	host    *nettest.Host    // nil: this host
}

func newLink(c *etcdtest.Cluster, h *nettest.Host, address string) (*link, error) {
	l := &link{host: h}
	for _, m := range c.Members {
		p, err := testenv.NewProxyAt(address, m.Endpoint)
		if err != nil {
			return nil, errors.Join(err, l.close())
		}
		l.proxies = append(l.proxies, p)
	}
	return l, nil
}

func (l *link) endpoints() (all []string) {
	for _, p := range l.proxies {
		all = append(all, p.Endpoint)
	}
	return all
}

// cut drops what is sent in the given directions.
func (l *link) cut(ways ...testenv.Way) error {
	if l.host != nil {
		both := len(ways) == 0
		return l.host.Cut(direction(both || slices.Contains(ways, testenv.Requests), both || slices.Contains(ways, testenv.Replies)))
	}
	for _, p := range l.proxies {
		p.Cut(ways...)
	}
	return nil
}

func (l *link) heal() error {
	for _, p := range l.proxies {
		p.Heal()
		p.Delay(0)
	}
	if l.host != nil {
		return l.host.Heal()
	}
	return nil
}

func (l *link) delay(d time.Duration) {
	for _, p := range l.proxies {
		p.Delay(d)
	}
}

// sever ends all connections.
func (l *link) sever() {
	for _, p := range l.proxies {
		p.Break()
	}
}

func (l *link) close() error {
	var errs []error
	for _, p := range l.proxies {
		errs = append(errs, p.Close())
	}
	return errors.Join(errs...)
}
