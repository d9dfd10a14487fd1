package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/test/ported/internal/fleet"
)

func TestMain(m *testing.M) { fleet.Main(m, main) }

var names = []string{"news", "sports", "films", "music", "games", "weather"}

func TestStreamsOutliveTheirLeader(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprint(w, "the stream ", r.URL.Path)
	}))
	defer origin.Close()
	etcd := etcdtest.New(t, etcdtest.Options{})
	etcd.Members[0].Kill()
	relays := map[string]*fleet.Process{}
	for _, address := range testenv.Addresses(t, 3) {
		relays[address] = fleet.Start(t, "-etcd", etcd.Endpoints()[0], "-listen", address, "-ttl", "2s",
			"-origin", strings.TrimPrefix(origin.URL, "http://"), "-streams", strings.Join(names, ","))
	}
	for _, relay := range relays {
		relay.Await(t, "etcd is away")
	}
	if err := etcd.Members[0].Start(); err != nil {
		t.Fatal(err)
	}
	awaitShared(ctx, t, relays)

	if err := etcd.Await(ctx, etcd.Members[0]); err != nil {
		t.Fatal(err)
	}
	st, err := etcdstore.Open(ctx, etcdstore.Config{Endpoints: etcd.Endpoints()})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	mesh := cluster.NewView(st, "relays")
	var leader string
	for ev, err := range mesh.WatchNodes(ctx) {
		if err != nil {
			t.Fatal(err)
		}
		if ev.Node.Role == cluster.Leader {
			leader = ev.Node.ID
			break
		}
	}
	relays[leader].Kill()
	delete(relays, leader)
	awaitShared(ctx, t, relays)
	loads, err := mesh.GetAll(ctx, "load")
	if _, there := loads[leader]; there || err != nil {
		t.Errorf("the state of %s is still there: %v, %v", leader, loads, err)
	}
}

// awaitShared waits until clients get every stream from any relay, and each relay has its share.
func awaitShared(ctx context.Context, t *testing.T, relays map[string]*fleet.Process) {
	t.Helper()
	for {
		err := shared(ctx, relays)
		if err == nil {
			return
		}
		select {
		case <-time.After(10 * time.Millisecond): // clients pause between two requests
		case <-ctx.Done():
			t.Fatalf("%d relays do not share the streams: %v", len(relays), err)
		}
	}
}

func shared(ctx context.Context, relays map[string]*fleet.Process) error {
	for address := range relays {
		has := map[string]int{}
		for _, name := range names {
			answer, relay, err := fleet.Get(ctx, "http://"+address+"/"+name)
			if err != nil {
				return err
			}
			if answer != "the stream /"+name {
				return fmt.Errorf("%s answers %q for %s", relay, answer, name)
			}
			has[relay]++
		}
		for relay := range relays {
			if has[relay] != len(names)/len(relays) {
				return fmt.Errorf("%s sends clients to %v", address, has)
			}
		}
	}
	return nil
}
