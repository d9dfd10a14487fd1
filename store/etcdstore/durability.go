package etcdstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"time"
)

// probeLeases is the number of leases that CheckDurability grants and revokes for each endpoint.
const probeLeases = 5

// CheckDurability asks the server whether a crash or a power failure can lose acknowledged writes. If so, it returns the cause and its
// remedy. An error means that the answer is unknown. "tenure verify" calls it, and members do not.
//
// etcd doesn't expose its flags. So this method makes a few writes, and checks in each endpoint's metrics whether the server synced its
// write-ahead log.
func (s *Store) CheckDurability(ctx context.Context) (cause, remedy string, err error) {
	if len(s.servers.conf.Endpoints) == 0 {
		return "", "", errors.New("etcd: a store created with New cannot read the servers' metrics")
	}
	var unknown error
	for _, endpoint := range s.servers.conf.Endpoints {
		synced, err := s.syncs(ctx, endpoint)
		if err == nil && !synced {
			return endpoint + " does not sync its log", "start etcd without --unsafe-no-fsync", nil
		}
		unknown = cmp.Or(unknown, err)
	}
	return "", "", unknown
}

func (s *Store) syncs(ctx context.Context, endpoint string) (bool, error) {
	before, err := s.readCounters(ctx, endpoint)
	if err != nil {
		return false, err
	}
	for range probeLeases {
		lease, err := etcd{s}.Grant(ctx, time.Minute)
		if err == nil {
			err = etcd{s}.Revoke(ctx, lease.ID)
		}
		if err != nil {
			return false, err
		}
	}
	after, err := s.readCounters(ctx, endpoint)
	switch {
	case err != nil:
		return false, err
	case after.id != before.id:
		return false, fmt.Errorf("etcd: different servers answer at %s", endpoint)
	case after.syncs > before.syncs:
		return true, nil
	case after.applied < before.applied+probeLeases:
		return false, fmt.Errorf("etcd: %s is lagging behind the cluster", endpoint)
	}
	return false, nil
}

// counters are metrics of one server.
type counters struct {
	id             string
	syncs, applied float64
}

const (
	idMetric      = `(?m)^etcd_server_id\{.*`
	syncsMetric   = `(?m)^etcd_disk_wal_fsync_duration_seconds_count (\S+)\n`
	appliedMetric = `(?m)^etcd_server_proposals_applied_total (\S+)\n`
)

func (s *Store) readCounters(ctx context.Context, endpoint string) (c counters, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	page, _ := publicPage(ctx, endpoint+"/metrics", s.servers.conf, 4<<20)
	c.id = regexp.MustCompile(idMetric).FindString(page)
	for metric, into := range map[string]*float64{syncsMetric: &c.syncs, appliedMetric: &c.applied} {
		found := regexp.MustCompile(metric).FindStringSubmatch(page)
		if found != nil {
			*into, err = strconv.ParseFloat(found[1], 64)
		}
		if found == nil || err != nil {
			return c, fmt.Errorf("etcd: %s does not expose its metrics", endpoint)
		}
	}
	return c, nil
}
