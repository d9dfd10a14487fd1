package etcdstore

import (
	"errors"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

func TestWhichReadsAreCurrent(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]bool{
		"3.5.13": false, "3.5.27": false, "3.5.28": true, "3.5.36": true,
		"3.6.0": false, "3.6.8": false, "3.6.9": true, "3.6.9-rc.0": true, "3.7.0": true, "4.0.0": true,
		"": false, "new": false,
	} {
		if got := readsCurrent(version); got != want {
			t.Errorf("%q: %v", version, got)
		}
	}
}

// A read that goes through etcd's log is counted there. It changes nothing, and works while the
// database is full.
func TestReadsThatCouldMissWritesGoThroughTheLog(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for name, server := range map[string]string{"newest": "", "oldest": etcdtest.Oldest} {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, server == "")
			t.Parallel()
			opts := etcdtest.Options{Server: server, Quota: 1 << 20}
			c := etcdtest.New(t, opts)
			s := opened(t, configOf(t, c, opts))
			rev := put(t, s, "a", "1", store.NoLease)
			reads := func(when string) {
				t.Helper()
				const n = 100 // much more than the other entries of the log
				before := c.Members[0].Proposals(t.Context())
				for range n / 2 {
					l, err := s.List(t.Context(), store.Keys("a"))
					res, errCheck := s.Commit(t.Context(), store.Tx{If: []store.Cond{store.ModifiedAt("a", rev)}})
					if err := errors.Join(err, errCheck); err != nil || l.Entry("a") == nil || !res.Committed || l.Revision != res.Revision {
						t.Fatalf("%s: %+v, %+v, %v", when, l, res, err)
					}
				}
				if through := c.Members[0].Proposals(t.Context())-before >= n; through != (server == etcdtest.Oldest) {
					t.Errorf("%s: through the log: %v", when, through)
				}
			}
			reads("at first")
			if l, err := s.List(t.Context(), store.Query{}); err != nil || l.Revision != rev {
				t.Errorf("reads have made revision %d of %d, %v", l.Revision, rev, err)
			}
			if err := fill(t, s); !errors.Is(err, store.ErrUnavailable) {
				t.Errorf("full: %v", err)
			}
			reads("full")

			warning := store.Warning(store.Sub(s, "x/"))
			for _, says := range []string{c.Endpoints()[0] + " runs 3.5.13", "3.5.28", "3.6.9", "Upgrade"} {
				if strings.Contains(warning, says) != (server == etcdtest.Oldest) {
					t.Errorf("it warns: %q", warning)
				}
			}
		})
	}
}

// Servers may be upgraded or downgraded while a store is open.
func TestReadsFollowTheVersion(t *testing.T) {
	t.Parallel()
	f := &fake{version: "3.5.27", answer: func(*pb.TxnRequest) (*pb.TxnResponse, error) { return &pb.TxnResponse{}, nil }}
	s := opened(t, Config{Endpoints: []string{f.serve(t)}, DialTimeout: patience})
	s.servers.every = 0
	through := func() bool {
		if _, err := s.List(t.Context(), store.Keys("a")); err != nil {
			t.Fatal(err)
		}
		return len(f.sent()[0].GetFailure()) == 1
	}
	if !through() || s.Warning() == "" {
		t.Errorf("3.5.27: a read did not go through the log, or there is no warning: %q", s.Warning())
	}
	f.setVersion("3.5.28")
	testenv.Eventually(t, "reads trust 3.5.28", func() bool { return !through() })
	if w := s.Warning(); w != "" {
		t.Errorf("3.5.28: %s", w)
	}
	f.setVersion("3.5.27")
	testenv.Eventually(t, "reads do not trust 3.5.27", through)
}

// A server that is away may come back with any version.
func TestAServerThatNeverAnsweredIsNotTrusted(t *testing.T) {
	t.Parallel()
	f := &fake{version: "3.7.3", answer: func(*pb.TxnRequest) (*pb.TxnResponse, error) { return &pb.TxnResponse{}, nil }}
	s := opened(t, Config{Endpoints: []string{f.serve(t), closed}, DialTimeout: patience})
	if _, err := s.List(t.Context(), store.Keys("a")); err != nil || len(f.sent()[0].GetFailure()) != 1 {
		t.Errorf("a read did not go through the log: %v", err)
	}
	if w := s.Warning(); w != "" {
		t.Errorf("it warns of a server that is away: %s", w)
	}
}
