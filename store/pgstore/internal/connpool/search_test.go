package connpool

import (
	"io"
	"testing"
)

func TestTheChoiceBetweenTwoHosts(t *testing.T) {
	t.Parallel()
	up := func(role logicalRole, timeline uint64) probe {
		return probe{timeline: timeline, role: role, ended: true}
	}
	stalled := func(role logicalRole) probe {
		p := up(role, 1)
		p.stalled = true
		return p
	}
	synchronous := up(noLogicalRole, 1)
	synchronous.waits = true
	for name, c := range map[string]struct {
		first, second probe
		want          int
		final         bool
	}{
		"a primary waits for no silent host":          {probe{}, up(noLogicalRole, 1), 1, true},
		"a synchronous primary keeps its members":     {synchronous, up(noLogicalRole, 2), 0, true},
		"a subscriber waits":                          {probe{}, up(logicalSubscriber, 1), 1, false},
		"a publisher waits":                           {probe{}, up(logicalPublisher, 1), 1, false},
		"the first host waits for no other":           {up(logicalSubscriber, 1), probe{}, 0, true},
		"the publisher is gone":                       {probe{ended: true, err: io.EOF}, up(logicalSubscriber, 1), 1, true},
		"the subscriber has a higher timeline":        {up(noLogicalRole, 1), up(logicalSubscriber, 2), 0, true},
		"the publisher has a higher timeline":         {up(noLogicalRole, 1), up(logicalPublisher, 2), 0, true},
		"a subscriber replaces no stalled publisher":  {stalled(logicalPublisher), up(logicalSubscriber, 2), 0, false},
		"a subscriber's promoted standby replaces it": {stalled(logicalSubscriber), up(logicalSubscriber, 2), 1, true},
		"a publisher's promoted standby replaces it":  {stalled(logicalPublisher), up(logicalPublisher, 2), 1, true},
	} {
		c.second.place = 1
		if best, final := bestProbe([]probe{c.first, c.second}, 0); best.place != c.want || final != c.final {
			t.Errorf("%s: got host %d and final %v, want %d and %v", name, best.place, final, c.want, c.final)
		}
	}
}
