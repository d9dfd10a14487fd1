package etcdlines

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/api/v3/version"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/store/storetest"
)

// patience is how long a server may take to answer on a busy machine.
const patience = time.Minute

// start starts an etcd server in this process, and returns a client of it once it answers. The
// tests run one after another, because two servers on a busy machine starve each other.
func start(t *testing.T) *clientv3.Client {
	t.Helper()
	dir := t.TempDir()
	// A file, because the fields of embed.Config have other names in other lines.
	const anywhere = "http://127.0.0.1:0"
	text, err := json.Marshal(map[string]any{
		"name": "a", "data-dir": filepath.Join(dir, "data"), "unsafe-no-fsync": true,
		"listen-client-urls": anywhere, "advertise-client-urls": anywhere,
		"listen-peer-urls": anywhere, "initial-advertise-peer-urls": anywhere, "initial-cluster": "a=" + anywhere,
		"log-level": "fatal", // it calls it an error to be closed
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "etcd.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	conf, err := embed.ConfigFromFile(file)
	if err != nil {
		t.Fatal(err)
	}
	server, err := embed.StartEtcd(conf)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	select {
	case <-server.Server.ReadyNotify():
	case err := <-server.Err():
		t.Fatal(err)
	case <-time.After(patience):
		t.Fatalf("etcd is not ready after %v", patience)
	}
	t.Log("etcd", version.Version)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{server.Clients[0].Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closeAll(t, client) })
	// The server calls itself ready before it accepts connections.
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if _, err := client.Get(ctx, "any", clientv3.WithCountOnly()); err != nil {
		t.Fatalf("etcd does not answer after %v: %v", patience, err)
	}
	return client
}

func closeAll(t *testing.T, all ...interface{ Close() error }) {
	t.Helper()
	for _, c := range all {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
}

// One member has connections of its own, the other shares those of the program's client.
func TestTheSeatPassesFromMemberToMember(t *testing.T) {
	client := start(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	own, err := etcdstore.Open(ctx, etcdstore.Config{Endpoints: client.Endpoints(), DialTimeout: patience})
	if err != nil {
		t.Fatal(err)
	}
	defer closeAll(t, own)
	shared, err := etcdstore.New(ctx, client, "")
	if err != nil {
		t.Fatal(err)
	}
	defer closeAll(t, shared)
	a, err := tenure.Join(ctx, own, tenure.Options{ID: "a"})
	if err != nil {
		t.Fatal(err)
	}
	defer closeAll(t, a)
	b, err := tenure.Join(ctx, shared, tenure.Options{ID: "b"})
	if err != nil {
		t.Fatal(err)
	}
	defer closeAll(t, b)

	first, err := a.Campaign(ctx, "scheduler", tenure.CampaignOptions{})
	if err != nil {
		t.Fatal(err)
	}
	fenced := func(term *tenure.Leadership) bool {
		t.Helper()
		res, err := client.Txn(ctx).If(shared.Compare(term.Guard().Cond())).Then(clientv3.OpPut("position", term.Member())).Commit()
		if err != nil {
			t.Fatal(err)
		}
		return !res.Succeeded
	}
	if !first.Held() || fenced(first) {
		t.Errorf("the first leader holds its term: %v; it is fenced: %v", first.Held(), fenced(first))
	}
	next := make(chan *tenure.Leadership, 1)
	go func() {
		defer close(next)
		term, err := b.Campaign(ctx, "scheduler", tenure.CampaignOptions{})
		if err != nil {
			t.Error(err)
			return
		}
		next <- term
	}()
	for err = tenure.ErrNotCandidate; errors.Is(err, tenure.ErrNotCandidate); { // until b is in line
		err = first.TransferTo(ctx, "b")
	}
	if err != nil {
		t.Error(err)
		cancel()
	}
	second := <-next
	if second == nil {
		return
	}
	if !second.Held() || fenced(second) || second.Token() <= first.Token() {
		t.Errorf("the second leader holds its term: %v; token %d after %d", second.Held(), second.Token(), first.Token())
	}
	if first.Held() || !fenced(first) {
		t.Errorf("the first leader still holds its term: %v; it is fenced: %v", first.Held(), fenced(first))
	}
}

func TestConformance(t *testing.T) {
	client := start(t)
	h := storetest.Harness{
		Open: func(ctx context.Context) (store.Store, error) {
			return etcdstore.Open(ctx, etcdstore.Config{Endpoints: client.Endpoints(), Prefix: "conformance", DialTimeout: patience})
		},
		Compact: func(ctx context.Context, _ store.Store) error {
			now, err := client.Get(ctx, "any")
			if err != nil {
				return err
			}
			_, err = client.Compact(ctx, now.Header.Revision, clientv3.WithCompactPhysical())
			if errors.Is(err, rpctypes.ErrCompacted) { // by another case, and nothing has happened since
				return nil
			}
			return err
		},
		Slack: 5 * time.Second, // the server and several cases share this process
	}
	if err := storetest.Verify(t.Context(), h); err != nil {
		t.Error(err)
	}
}
