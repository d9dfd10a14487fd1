package embedded_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/tenure-go/tenure/embedded"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// etcd starts plain etcd servers, and returns a configuration that adopts each of them.
func etcd(t *testing.T, opts etcdtest.Options) (*etcdtest.Cluster, []embedded.Config) {
	t.Helper()
	c := etcdtest.New(t, opts)
	var confs []embedded.Config
	for _, m := range c.Members {
		conf := config(t, m.Name)
		conf.Dir, conf.Adopt = m.Data(), true
		conf.Client = strings.TrimPrefix(m.Endpoint, "http://")
		conf.ElectionTimeout = 500 * time.Millisecond // the same as on the other servers
		confs = append(confs, conf)
	}
	return c, confs
}

// content calls change, and returns what a client then reads from the server: the ID and the
// members of its cluster, and each key with its revisions.
func content(t *testing.T, endpoint string, change func(context.Context, *clientv3.Client) error) (cluster uint64, members []*pb.Member, keys []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }() // no request is pending
	if err := change(ctx, client); err != nil {
		t.Fatal(err)
	}
	all, err := client.Get(ctx, "app/", clientv3.WithPrefix())
	if err != nil {
		t.Fatal(err)
	}
	list, err := client.MemberList(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, kv := range all.Kvs {
		keys = append(keys, fmt.Sprint(string(kv.Key), "=", string(kv.Value), kv.CreateRevision, kv.ModRevision, kv.Version))
	}
	slices.SortFunc(list.Members, func(a, b *pb.Member) int { return strings.Compare(a.Name, b.Name) })
	return all.Header.ClusterId, list.Members, keys
}

func nothing(context.Context, *clientv3.Client) error { return nil }

func write(ctx context.Context, client *clientv3.Client) error {
	for i := range 100 {
		if _, err := client.Put(ctx, fmt.Sprintf("app/%d", i%60), fmt.Sprint(i)); err != nil {
			return err
		}
	}
	_, err := client.Delete(ctx, "app/7")
	return err
}

// The servers of a cluster are replaced one after the other.
func TestServersOfEtcdAreAdopted(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 3} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			c, confs := etcd(t, etcdtest.Options{Members: n})
			id, members, keys := content(t, c.Members[0].Endpoint, write)
			if len(keys) != 59 || len(members) != n {
				t.Fatalf("members %v, keys %v", members, keys)
			}
			peers := map[string]string{}
			for _, m := range members {
				peers[m.Name] = strings.TrimPrefix(m.PeerURLs[0], "http://")
			}
			for i, conf := range confs {
				conf.Peers = peers
				refused(t, conf, embedded.ErrInUse, "an etcd server is using it")
				c.Members[i].Kill()
				without := conf
				without.Adopt = false
				refused(t, without, embedded.ErrOtherCluster, "belongs to an etcd server", "set Adopt (--adopt")
				s := start(t, conf)
				gotID, gotMembers, gotKeys := content(t, s.Endpoint(), nothing)
				if gotID != id || !slices.EqualFunc(gotMembers, members, func(a, b *pb.Member) bool { return proto.Equal(a, b) }) || !slices.Equal(gotKeys, keys) {
					t.Errorf("cluster %d of %v with %v,\nwas %d of %v with %v", gotID, gotMembers, gotKeys, id, members, keys)
				}
				lead(t, s)
				if i > 0 {
					continue
				}
				stop(t, s) // from now on it is a directory like any other
				other := conf
				other.Name, other.Peers = "other", nil
				refused(t, other, embedded.ErrOtherCluster, fmt.Sprintf("belongs to server %q", conf.Name))
				stop(t, start(t, conf))
				lead(t, start(t, without))
			}
		})
	}
}

// commit makes a server write entries to its database that may be only in its log.
func commit(t *testing.T, endpoint, password string) {
	t.Helper()
	conf := clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()}
	if password != "" {
		conf.Username, conf.Password = "root", password
	}
	client, err := clientv3.New(conf)
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.Defragment(t.Context(), endpoint)
	if err := errors.Join(err, client.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestAdoptWithoutData(t *testing.T) {
	t.Parallel()
	conf := config(t, "a")
	conf.Adopt = true
	lead(t, start(t, conf))
}

// A refusal leaves the data unchanged: the old server can continue with them.
func TestServersOfEtcdThatCannotBeAdopted(t *testing.T) {
	round.Also(t, "stores/breadth")
	testenv.Slow(t)
	t.Parallel()
	for name, tt := range map[string]struct {
		opts  etcdtest.Options
		spoil func(*embedded.Config)
		want  error
		says  string
	}{
		"log of 3.5":      {etcdtest.Options{Server: etcdtest.Oldest}, nil, embedded.ErrOldData, "its log has entries written by etcd 3.5; upgrade to etcd 3.6"},
		"snapshot of 3.5": {etcdtest.Options{Server: etcdtest.Guarded, SnapshotCount: 1}, nil, embedded.ErrOldData, `version "3.5.0"; upgrade to etcd 3.6`},
		"users":           {etcdtest.Options{Password: "secret"}, nil, embedded.ErrInvalid, "etcdctl auth disable"},
		"other name":      {etcdtest.Options{}, func(c *embedded.Config) { c.Name = "a" }, embedded.ErrOtherCluster, `belongs to server "e1", but this server is "a"`},
		"other address":   {etcdtest.Options{}, func(c *embedded.Config) { c.Peer = "127.0.0.1:1" }, embedded.ErrOtherCluster, "peer address is http://127.0.0.1:1"},
		"other peers": {etcdtest.Options{}, func(c *embedded.Config) {
			c.Peers = map[string]string{"e1": "127.0.0.1:1", "e2": "127.0.0.1:2"}
		}, embedded.ErrOtherCluster, "peer address is"},
		"large database": {etcdtest.Options{}, func(c *embedded.Config) {
			c.Quota = 16 << 20
			if err := os.Truncate(filepath.Join(c.Dir, "member", "snap", "db"), c.Quota); err != nil {
				c.Name = err.Error()
			}
		}, embedded.ErrInvalid, "already uses 16777216 bytes"},
		"log elsewhere": {etcdtest.Options{}, func(c *embedded.Config) {
			if err := os.Rename(filepath.Join(c.Dir, "member", "wal"), filepath.Join(c.Dir, "wal")); err != nil {
				c.Name = err.Error()
			}
		}, embedded.ErrOtherCluster, "--wal-dir"},
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, tt.opts.Server == "")
			t.Parallel()
			c, confs := etcd(t, tt.opts)
			if tt.opts.Password == "" {
				content(t, c.Members[0].Endpoint, write)
			}
			commit(t, c.Members[0].Endpoint, tt.opts.Password)
			c.Members[0].Kill()
			conf := confs[0]
			if tt.spoil != nil {
				tt.spoil(&conf)
			}
			refused(t, conf, tt.want, tt.says, conf.Dir)
			if name == "log elsewhere" {
				return
			}
			if err := errors.Join(c.Members[0].Start(), c.Await(t.Context(), c.Members[0])); err != nil {
				t.Fatal(err)
			}
			if errors.Is(tt.want, embedded.ErrOldData) { // the remedy needs etcd 3.6
				return
			}
			if tt.opts.Password != "" {
				client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.Members[0].Endpoint}, Username: "root", Password: tt.opts.Password, Logger: zap.NewNop()})
				testenv.Check(t, err)
				_, err = client.AuthDisable(t.Context())
				testenv.Check(t, errors.Join(err, client.Close()))
			}
			_, members, keys := content(t, c.Members[0].Endpoint, write)
			c.Members[0].Kill()
			conf = confs[0] // with the right name, and a larger quota
			conf.Peer = strings.TrimPrefix(members[0].PeerURLs[0], "http://")
			if _, _, got := content(t, start(t, conf).Endpoint(), nothing); !slices.Equal(got, keys) {
				t.Errorf("after the remedy the keys are %v, want %v", got, keys)
			}
		})
	}
}
