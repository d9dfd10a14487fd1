package etcdtest_test

import (
	"context"
	"errors"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

// Members can be killed, frozen and started again, while the rest of the cluster goes on.
func TestClusterSurvivesItsLeader(t *testing.T) {
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{
		Members: 3, TLS: true, ClientCerts: true, Password: "secret", TokenTTL: 2 * time.Second,
	})
	leader := func(except ...*etcdtest.Member) *etcdtest.Member {
		t.Helper()
		m, err := c.Leader(t.Context(), except...)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	first := leader()
	if err := first.Stop(); err != nil {
		t.Fatal(err)
	}
	second := leader(first)
	if err := first.Cont(); err != nil {
		t.Fatal(err)
	}
	if err := c.Await(t.Context(), c.Members...); err != nil {
		t.Fatal(err)
	}
	second.Kill()
	second.Kill()
	leader(second)
	if second.Stop() == nil {
		t.Error("a killed member was stopped")
	}
	for range 2 {
		if err := second.Start(); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Await(t.Context(), second); err != nil {
		t.Fatal(err)
	}
}

// The followers replace an etcd leader whose messages do not reach them, or whose disk hangs. A
// leader that does not receive the followers' messages steps down.
func TestAFaultyLeaderIsReplaced(t *testing.T) {
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{Members: 3, Partitions: true, StallableDisks: true})
	rejoin := func(*etcdtest.Member) error {
		c.Rejoin()
		return nil
	}
	// Only a write shows that the disk hangs.
	stall := func(m *etcdtest.Member) error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, m.Endpoint+"/v3/kv/put", strings.NewReader(`{"key": "eA==", "value": "eA=="}`))
		if err == nil {
			err = m.StallDisk()
		}
		if err != nil {
			return err
		}
		client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
		res, err := client.Do(req)
		if err == nil {
			return errors.Join(errors.New("the write was answered: "+res.Status), res.Body.Close())
		}
		return nil
	}
	for name, tt := range map[string]struct {
		begin, end func(*etcdtest.Member) error
		linux      bool
	}{
		"cut off": {func(m *etcdtest.Member) error { c.Isolate(m, true, true); return nil }, rejoin, false},
		"mute":    {func(m *etcdtest.Member) error { c.Isolate(m, true, false); return nil }, rejoin, false},
		"deaf":    {func(m *etcdtest.Member) error { c.Isolate(m, false, true); return nil }, rejoin, false},
		"stalled": {stall, (*etcdtest.Member).UnstallDisk, true},
	} {
		if tt.linux && runtime.GOOS != "linux" {
			continue // see tools/etcd/faulty
		}
		old, err := c.Leader(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if err := tt.begin(old); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Leader(t.Context(), old); err != nil {
			t.Errorf("%s: no other leader: %v", name, err)
		}
		if err := tt.end(old); err != nil {
			t.Fatal(err)
		}
		if err := c.Await(t.Context(), c.Members...); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
}

func TestStartEndsWithItsContext(t *testing.T) {
	t.Parallel()
	etcdtest.New(t, etcdtest.Options{}) // with a live context it starts
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if c, err := etcdtest.Start(ctx, etcdtest.Options{}); err == nil {
		t.Errorf("started: %v", c.Close())
	}
}
