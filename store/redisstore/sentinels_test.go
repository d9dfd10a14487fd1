//go:build unix

package redisstore

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// monitor makes a sentinel forget its replicas and watch a master, and waits until it knows so many replicas.
func monitor(t *testing.T, sentinel, master *redistest.Server, replicas int) {
	t.Helper()
	client := redis.NewClient(&redis.Options{Addr: master.Addr()})
	defer client.Close()
	testenv.Eventually(t, "the replicas are online", func() bool {
		return strings.Count(client.Info(t.Context(), "replication").Val(), "state=online") == replicas
	})
	command(t, sentinel, "SENTINEL", "REMOVE", "main")
	command(t, sentinel, "SENTINEL", "MONITOR", "main", "127.0.0.1", master.Port, 2)
	asked := redis.NewSentinelClient(&redis.Options{Addr: sentinel.Addr()})
	defer asked.Close()
	testenv.Eventually(t, "the sentinel knows the replicas", func() bool {
		return asked.Master(t.Context(), "main").Val()["num-slaves"] == strconv.Itoa(replicas)
	})
}

func watchedBy(t *testing.T, master *redistest.Server) *redistest.Server {
	t.Helper()
	return testenv.Own(t, func(ctx context.Context) (*redistest.Server, error) { return master.Watch(ctx, 2) })
}

func TestWritesWaitForAMajorityOfTheKnownReplicas(t *testing.T) {
	t.Parallel()
	master := redistest.New(t, "--repl-diskless-sync-delay", "0")
	sentinel := watchedBy(t, master)
	url := "redis://" + sentinel.Addr() + "/?master_name=main"
	r, err := connect(t.Context(), url, Options{Key: "early", AcceptDataLoss: true})
	testenv.Check(t, err)
	early, err := open(t.Context(), r, mayWrite)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, early)
	if early.Warning() != "" || !early.Capabilities().VisibleEarly {
		t.Errorf("without replicas: warning %q, %+v", early.Warning(), early.Capabilities())
	}
	put := func(s *Store, limit time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		_, err := s.Commit(ctx, store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
		return err
	}
	testenv.Check(t, put(early, testenv.Patience))

	replicas := []*redistest.Server{testenv.Own(t, master.Replicate), testenv.Own(t, master.Replicate)}
	monitor(t, sentinel, master, 2)
	testenv.Eventually(t, "the running store has raised its number", func() bool { return r.replicas.waits() })
	testenv.Check(t, put(early, testenv.Patience))

	for _, replica := range replicas {
		replica.Kill()
	}
	late := opened(t, url, Options{Key: "late"})
	if err := put(late, time.Second); err == nil {
		t.Error("a store that was opened while the replicas are down has written without them")
	}
	never := opened(t, url, Options{Key: "never", NoReplicas: true})
	if err := put(never, testenv.Patience); err != nil || never.Capabilities().VisibleEarly {
		t.Errorf("with NoReplicas: %v, %+v", err, never.Capabilities())
	}

	monitor(t, sentinel, master, 0)
	m, err := r.sentinels.dial(t.Context(), 0) // asks for the replicas
	testenv.Check(t, err)
	testenv.Check(t, m.Close())
	if err := put(early, time.Second); err == nil {
		t.Error("the running store has lowered its number")
	}
}

// The old master goes on answering as a master, and the first sentinel is silent.
func TestTheStoreFollowsTheSentinels(t *testing.T) {
	t.Parallel()
	old, promoted := redistest.New(t), redistest.New(t)
	sentinel := watchedBy(t, old)
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	r, err := connect(ctx, "redis://"+testenv.ProxyTo(t, "").Addr+"/?master_name=main&addr="+sentinel.Addr(), Options{})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	command(t, promoted, "HSET", "tenure", "k", "1-A new")
	monitor(t, sentinel, promoted, 0)
	testenv.Eventually(t, "a read from the new master", func() bool {
		value, _, _ := r.Load(ctx, "k")
		return string(value) == "new"
	})
}

// The wait is overdue, so the write is sent again and refused. Its first copy has taken effect, but nobody has confirmed it.
func TestAWriteWithoutConfirmationIsUnknown(t *testing.T) {
	t.Parallel()
	r, err := connect(t.Context(), address(t), Options{Key: "unconfirmed", Replicas: 1})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	if _, err := r.Swap(ctx, "k", "", []byte("a")); !errors.Is(err, store.ErrUnavailable) || errors.Is(err, regstore.ErrRefused) {
		t.Errorf("got %v, want an unknown outcome", err)
	}
	if !opened(t, address(t), Options{Key: "unconfirmed", Replicas: 1}).Capabilities().VisibleEarly {
		t.Error("the store does not say that its writes are visible early")
	}
}
