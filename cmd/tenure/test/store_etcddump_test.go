//go:build unix

package test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// etcdDump is the content of an etcd server, in a form that people can read and that restore can
// load into another server. It keeps the revisions, because tokens are made from them.
type etcdDump struct {
	Leases []etcdLease `json:"leases"`
	Keys   []etcdKey   `json:"keys"`
}

type etcdLease struct {
	ID  string `json:"id"` // hexadecimal, as in the names of sessions
	TTL int64  `json:"ttl"`
}

type etcdKey struct {
	Key string `json:"key"`
	rawValue
	Created  int64  `json:"created"`
	Modified int64  `json:"modified"`
	Lease    string `json:"lease,omitempty"`
}

// etcdGateway is the endpoint of an etcd server. It uses etcd's JSON interface, because etcd's own
// client would be one more requirement of the command.
type etcdGateway struct {
	t        testing.TB
	endpoint string
}

// ask sends a request, and decodes the useful parts of the answer.
func (g etcdGateway) ask(path string, question any) (answer struct {
	TTL       int64        `json:"grantedTTL,string"`
	KeyValues []gatewayKey `json:"kvs"`
	Header    struct {
		Revision int64 `json:",string"`
	}
}) {
	g.t.Helper()
	body, err := json.Marshal(question)
	if err != nil {
		g.t.Fatal(err)
	}
	res, err := testenv.Request{Method: http.MethodPost, URL: g.endpoint + path, Body: string(body)}.Do(g.t.Context())
	if err == nil {
		err = json.Unmarshal([]byte(res.Body), &answer)
	}
	if err != nil {
		g.t.Fatalf("etcd %s %s: %v", path, body, err)
	}
	return answer
}

type gatewayKey struct {
	Key, Value []byte
	Create     int64 `json:"create_revision,string"`
	Mod        int64 `json:"mod_revision,string"`
	Lease      int64 `json:",string"`
}

// everyKey is the range of all keys.
var everyKey = map[string][]byte{"key": {0}, "range_end": {0}}

func (g etcdGateway) dump() (d etcdDump) {
	g.t.Helper()
	leases := map[int64]bool{0: true}
	for _, kv := range g.ask("/v3/kv/range", everyKey).KeyValues {
		key := etcdKey{Key: string(kv.Key), rawValue: rawValueOf(kv.Value), Created: kv.Create, Modified: kv.Mod}
		if kv.Lease != 0 {
			key.Lease = fmt.Sprintf("%016x", uint64(kv.Lease))
		}
		if !leases[kv.Lease] {
			leases[kv.Lease] = true
			d.Leases = append(d.Leases, etcdLease{key.Lease, g.ask("/v3/lease/timetolive", map[string]any{"ID": kv.Lease}).TTL})
		}
		d.Keys = append(d.Keys, key)
	}
	return d
}

// restore gives an empty etcd server the content of the dump, with the same leases and with each
// key at its old revision.
func (g etcdGateway) restore(d etcdDump) {
	g.t.Helper()
	leases := map[string]int64{"": 0}
	for _, lease := range d.Leases {
		id, err := strconv.ParseUint(lease.ID, 16, 64)
		if err != nil {
			g.t.Fatal(err)
		}
		leases[lease.ID] = int64(id)
		g.ask("/v3/lease/grant", map[string]any{"ID": int64(id), "TTL": lease.TTL})
	}
	type request map[string]any
	last := int64(0)
	for _, key := range d.Keys {
		last = max(last, key.Modified)
	}
	for revision := g.ask("/v3/kv/range", everyKey).Header.Revision + 1; revision <= last; revision++ {
		var puts []request
		for _, key := range d.Keys {
			if key.Created == revision || key.Modified == revision {
				puts = append(puts, request{"requestPut": request{"key": []byte(key.Key), "value": key.bytes(), "lease": leases[key.Lease]}})
			}
		}
		if puts == nil { // its key was deleted, or written again later
			puts = []request{{"requestPut": request{"key": []byte("another program's"), "value": []byte{}}}}
		}
		if got := g.ask("/v3/kv/txn", request{"success": puts}).Header.Revision; got != revision {
			g.t.Fatalf("etcd wrote at revision %d, not %d; does somebody else write?", got, revision)
		}
	}
}
