package once

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

func FuzzAnnouncement(f *testing.F) {
	own := keyspace.Encode(newPeer(replicaInfo{format, "a", "a"}, "", map[string]Task{"n": {Schedule: Every(time.Hour)}}))
	f.Add(own)
	f.Add([]byte(`{"v":1,"jobs":"AAAAAAAAAAAA","schedules":"AA=="}`))
	f.Add([]byte(`{"v":1,"jobs":"AAAAAAAA","at":"2026-01-01T00:00:00Z"}`))
	f.Fuzz(func(t *testing.T, value []byte) {
		l := &store.Listing{Entries: []store.Entry{{Key: keyspace.ReplicaJobsPrefix + "a", Value: value}, {Key: keyspace.LastSeenPrefix + "a", Value: value}}}
		lastSeenIn(l)
		if d := newComparison(l, peersIn(l)).of("n", spec{}, nil); d.text != "" {
			t.Errorf("a lone replica differs: %s", d.text)
		}
	})
}
