package embedded_test

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/embedded"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// The server makes room by itself in a database that is full of history.
func TestAFullDatabaseMakesRoom(t *testing.T) {
	t.Parallel()
	conf := config(t, "a")
	conf.Quota = 16 << 20
	s := start(t, conf)
	st, err := s.Store(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	value := bytes.Repeat([]byte("x"), 512<<10)
	write := func() error {
		_, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("data/x", value, store.NoLease)}})
		return err
	}
	// Etcd notices that it is full when it next writes to its disk.
	for err == nil {
		err = write()
	}
	if ctx.Err() != nil {
		t.Fatalf("never full: %v", err)
	}
	t.Logf("full: %v", err)
	retry := time.NewTicker(10 * time.Millisecond)
	defer retry.Stop()
	for err != nil {
		select {
		case <-retry.C:
			err = write()
		case <-ctx.Done():
			t.Fatalf("no room was made: %v", err)
		}
	}
	lead(t, s)
}

// fill writes keys of 1 MiB each.
func fill(t *testing.T, conf embedded.Config, n int) {
	t.Helper()
	client := clientOf(t, conf)
	for i := range n {
		putKey(t, client, "large/"+strconv.Itoa(i), strings.Repeat("x", 1<<20))
	}
}

func awaitWell(t *testing.T, s *embedded.Server) {
	t.Helper()
	testenv.Eventually(t, "the end of all troubles", func() bool { return len(s.Health(t.Context()).Troubles) == 0 })
}

func TestTheWarningCountsFreePagesUntilTheyAreReturned(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	conf := config(t, "a")
	s := start(t, conf)
	fill(t, conf, 15)
	client := clientOf(t, conf)
	drop := func(from string) {
		res, err := client.Delete(t.Context(), from, clientv3.WithRange("large0"))
		testenv.Check(t, err)
		_, err = client.Compact(t.Context(), res.Header.Revision, clientv3.WithCompactPhysical()) // as after the retention
		testenv.Check(t, err)
	}
	drop("large/7")
	status, err := client.Status(t.Context(), s.Endpoint())
	testenv.Check(t, err)
	stop(t, s)
	conf.Quota = status.DbSize * 6 / 5
	s, client = start(t, conf), clientOf(t, conf)
	if h := s.Health(t.Context()); !hasTrouble(h, "delete keys") || h.Size < status.DbSize {
		t.Errorf("with %d bytes: %+v", status.DbSize, h)
	}
	drop("large/")
	testenv.Eventually(t, "the end of the warning", func() bool {
		putKey(t, client, "small", "") // bbolt frees pages at a later write
		return len(s.Health(t.Context()).Troubles) == 0
	})
}

func TestTheRemediesForAFullDatabaseKeepItsData(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	for _, remedy := range []string{"delete keys", "larger --quota"} {
		t.Run(remedy, func(t *testing.T) {
			t.Parallel()
			large := config(t, "a")
			s := start(t, large)
			fill(t, large, 17)
			putKey(t, clientOf(t, large), "kept", "yes")
			stop(t, s)
			small := large
			small.Quota = 16 << 20
			s = start(t, small)
			_, err := clientOf(t, small).Put(t.Context(), "more", "")
			if h := s.Health(t.Context()); err == nil || !h.Full || !hasTrouble(h, remedy) {
				t.Fatalf("%v: %+v", err, h)
			}
			if remedy == "delete keys" {
				_, err = clientOf(t, small).Delete(t.Context(), "large/", clientv3.WithPrefix())
				testenv.Check(t, err)
			} else {
				stop(t, s)
				s = start(t, large)
			}
			awaitWell(t, s)
			lead(t, s)
			expectKept(t, large, "yes")
		})
	}
}

func TestARestoreNeedsOnlyTheQuotaOfItsData(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	large := config(t, "a")
	s := start(t, large)
	little, _ := backUp(t, large)
	fill(t, large, 16)
	much, _ := backUp(t, large)
	stop(t, s)
	small := large
	small.Dir, small.Quota = filepath.Join(memoryDir(t), "new"), 16<<20
	if err := embedded.Restore(t.Context(), small, much); !errors.Is(err, embedded.ErrInvalid) || !strings.Contains(err.Error(), "larger --quota") {
		t.Errorf("got %v", err)
	}
	for file, conf := range map[string]embedded.Config{little: small, much: large} {
		s = start(t, restored(t, file, conf)[0])
		lead(t, s)
		stop(t, s)
	}
}
