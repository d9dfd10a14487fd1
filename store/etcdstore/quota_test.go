package etcdstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

// If etcd's database is full, etcd refuses writes, and the error says what to do. It still accepts
// renewals, so the leader goes on. The seat is handed over once there is space again.
func TestAFullDatabase(t *testing.T) {
	t.Parallel()
	const quota = 1 << 20
	opts := etcdtest.Options{Quota: quota}
	conf := configOf(t, etcdtest.New(t, opts), opts)
	st := opened(t, conf)
	troubles := make(chan error, 1000)
	join := func(id string) *tenure.Member {
		m := joinPatiently(t, func() (*tenure.Member, error) {
			return tenure.Join(t.Context(), st, tenure.Options{ID: id, TTL: electionTTL, Trace: &tenure.Trace{
				Trouble: func(_, _ string, err error) {
					select {
					case troubles <- err:
					default: // there are enough errors
					}
				},
			}})
		})
		t.Cleanup(func() { _ = m.Close() })
		return m
	}
	a, b := join("a"), join("b")
	l, err := a.Campaign(t.Context(), election, tenure.CampaignOptions{})
	if err != nil {
		t.Fatal(err)
	}
	won := make(chan *tenure.Leadership, 1)
	go func() {
		next, err := b.Campaign(t.Context(), election, tenure.CampaignOptions{})
		if err != nil {
			t.Error(err)
		}
		won <- next
	}()
	testenv.Eventually(t, "two candidates", func() bool {
		status, err := tenure.NewView(st, election).Status(t.Context())
		return err == nil && len(status.Candidates) == 2
	})

	err = fill(t, st)
	if !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "compact and defragment etcd, then disarm its alarm") {
		t.Errorf("Commit: %v", err)
	}
	time.Sleep(2 * electionTTL) // a term that is not renewed ends before that
	if !l.Held() {
		t.Errorf("its term was lost: %v", l.Cause())
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := l.Resign(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Resign: %v", err)
	}
	select {
	case err := <-troubles:
		if !strings.Contains(err.Error(), "disarm its alarm") {
			t.Errorf("trouble: %v", err)
		}
	default:
		t.Error("no trouble was reported")
	}

	makeRoom(t, conf)
	select {
	case next := <-won:
		if !next.Held() || next.Token() <= l.Token() {
			t.Errorf("the next term: held %v, token %d after %d", next.Held(), next.Token(), l.Token())
		}
	case <-time.After(patience):
		t.Error("nobody leads when there is room again")
	}
}

// fill writes until etcd refuses more, and returns the error.
func fill(t *testing.T, s store.Store) error {
	t.Helper()
	value := bytes.Repeat([]byte("x"), 64<<10)
	var err error
	// A server notices a full database only the next time it writes its database to disk.
	n := 0
	testenv.Eventually(t, "the database is full", func() bool {
		n++
		_, err = s.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(fmt.Sprint("fill/", n), value, store.NoLease)}})
		return err != nil
	})
	return err
}

// makeRoom does what an operator would do.
func makeRoom(t *testing.T, conf Config) {
	client := newClient(t, conf)
	deleted, err := client.Delete(t.Context(), conf.Prefix+"/fill/", clientv3.WithPrefix())
	if err != nil {
		t.Fatal(err)
	}
	_, compacted := client.Compact(t.Context(), deleted.Header.Revision, clientv3.WithCompactPhysical())
	_, defragmented := client.Defragment(t.Context(), conf.Endpoints[0])
	_, disarmed := client.AlarmDisarm(t.Context(), &clientv3.AlarmMember{})
	if err := errors.Join(compacted, defragmented, disarmed); err != nil {
		t.Fatal(err)
	}
}
