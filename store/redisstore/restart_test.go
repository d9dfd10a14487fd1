//go:build unix

package redisstore

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
)

func crash(t *testing.T, s *redistest.Server) {
	t.Helper()
	s.Kill()
	testenv.Check(t, s.Run(t.Context()))
}

// outcome is what a new member finds when it tries to take a seat.
type outcome struct {
	waits    bool
	revision store.Revision
	lostAt   time.Time
}

// tryToLead tries to take a seat with a new handle, which remembers nothing.
func tryToLead(t *testing.T, url string, opts Options) (o outcome) {
	t.Helper()
	st, err := Open(t.Context(), url, opts)
	testenv.Check(t, err)
	defer func() { testenv.Check(t, st.Close()) }()
	_, err = st.Grant(t.Context(), time.Hour) // sets the length of any wait
	testenv.Check(t, err)
	_, err = st.Commit(t.Context(), putting(keyspace.SeatKey("job"), "v"))
	o.waits = errors.Is(err, handlestate.ErrFailedOver)
	if !o.waits {
		testenv.Check(t, err)
	}
	ctx, safety := failover.AskSafety(t.Context())
	l, err := st.List(ctx, store.Keys("any"))
	testenv.Check(t, err)
	o.revision, o.lostAt = l.Revision, safety().LostAt
	return o
}

// inBothForms runs a test for each form of the store, with options that skip the first wait.
func inBothForms(t *testing.T, test func(*testing.T, Options)) {
	for _, opts := range bothForms {
		t.Run(opts.Name+opts.Key, func(t *testing.T) {
			t.Parallel()
			opts.AcceptDataLoss = true
			test(t, opts)
		})
	}
}

func TestEmptyStoreBeginsWithAWait(t *testing.T) {
	t.Parallel()
	inBothForms(t, func(t *testing.T, opts Options) {
		s := redistest.New(t)
		first := tryToLead(t, "redis://"+s.Addr(), opts)
		if first.waits {
			t.Error("a store that accepts data loss waits")
		}
		do(t, s, "FLUSHALL")
		opts.AcceptDataLoss = false
		if o := tryToLead(t, "redis://"+s.Addr(), opts); !o.waits || o.revision <= first.revision || !o.lostAt.IsZero() {
			t.Errorf("got %+v, want a wait, a revision above %d, and no loss", o, first.revision)
		}
	})
}

func TestRestartWaitsUnlessEachWriteWasSynced(t *testing.T) {
	t.Parallel()
	oldRecord := regexp.MustCompile(`([0-9a-f]{40}:\d) \w+ - ([0-9a-f]{40})`)
	for name, c := range map[string]struct {
		settings []string // in addition to those that sync each write
		before   []string // sent before the last write
		after    []string // sent after the restart
		record   string   // replaces the record of the last writer
		waits    bool
	}{
		"synced":                 {},
		"synced each second":     {settings: []string{"--appendfsync", "everysec"}, waits: true},
		"synced after the crash": {before: []string{"CONFIG SET appendfsync everysec"}, waits: true},
		"synced late":            {settings: []string{"--appendfsync", "everysec"}, before: []string{"CONFIG SET appendfsync always"}},
		"snapshot is loaded":     {after: []string{"CONFIG SET appendonly no"}, waits: true},
		"settings are hidden":    {settings: []string{"--rename-command", "CONFIG", ""}, waits: true},
		"written by 0.11.0":      {record: "$1 $2", waits: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inBothForms(t, func(t *testing.T, opts Options) {
				s := redistest.New(t, c.settings...)
				url := "redis://" + s.Addr()
				tryToLead(t, url, opts)
				do(t, s, append(c.before, "PING")...)
				tryToLead(t, url, opts)
				if c.record != "" {
					key, field := opts.Key, masterField
					if opts.Name != "" {
						key, field = keysOf(opts.Name).data, "process"
					}
					client := clientOf(t, s)
					record := oldRecord.ReplaceAllString(client.HGet(t.Context(), key, field).Val(), c.record)
					testenv.Check(t, client.HSet(t.Context(), key, field, record).Err())
				}
				crash(t, s)
				do(t, s, append(c.after, "PING")...)
				if o := tryToLead(t, url, opts); o.waits != c.waits || o.lostAt.IsZero() == c.waits {
					t.Errorf("got %+v, want a wait and a loss: %v", o, c.waits)
				}
			})
		})
	}
}

// A fixed jump would give the same tokens after both crashes.
func TestRevisionsRiseEachTimeTheSameFilesAreLoaded(t *testing.T) {
	t.Parallel()
	for _, aof := range []string{"no", "yes"} {
		t.Run("appendonly "+aof, func(t *testing.T) {
			t.Parallel()
			inBothForms(t, func(t *testing.T, opts Options) {
				s := redistest.New(t, "--appendonly", aof)
				url, backup := "redis://"+s.Addr(), t.TempDir()
				tryToLead(t, url, opts)
				do(t, s, "SAVE")
				testenv.Check(t, os.CopyFS(backup, os.DirFS(s.Data())))
				last := tryToLead(t, url, opts)
				testenv.Eventually(t, "the clock has reached the new store's revisions", func() bool { return time.Now().UnixMicro() > int64(last.revision) })
				for range 2 {
					testenv.Check(t, s.Erase())
					testenv.Check(t, os.CopyFS(s.Data(), os.DirFS(backup)))
					testenv.Check(t, s.Run(t.Context()))
					now := store.Revision(time.Now().UnixMicro())
					o := tryToLead(t, url, opts)
					if o.revision <= max(last.revision, now) || o.waits != (aof == "no") {
						t.Errorf("got %+v after revision %d, at the time %d", o, last.revision, now)
					}
					last = o
				}
			})
		})
	}
}

// Otherwise the first job after a restart would be doubted, even if it falls due days later.
func TestLossIsDatedByTheRestart(t *testing.T) {
	t.Parallel()
	inBothForms(t, func(t *testing.T, opts Options) {
		s := redistest.New(t)
		url := "redis://" + s.Addr()
		do(t, s, "CONFIG SET appendfsync no")
		tryToLead(t, url, opts)
		crashed := time.Now()
		crash(t, s)
		testenv.Eventually(t, "the server has run for two seconds", func() bool {
			return !regexp.MustCompile(`uptime_in_seconds:[01]\r`).MatchString(do(t, s, "INFO server"))
		})
		o := tryToLead(t, url, opts)
		// A second is lost to rounding. Any delay of the request moves the date in the other direction, so allow another one.
		if o.lostAt.Before(crashed.Add(-time.Second)) || time.Since(o.lostAt) < time.Second {
			t.Errorf("the loss is dated %v after the crash, and %v ago", o.lostAt.Sub(crashed), time.Since(o.lostAt))
		}

		crash(t, s) // loses nothing, because the server has synced each write since its restart
		if again := tryToLead(t, url, opts); !again.waits || !again.lostAt.Equal(o.lostAt) {
			t.Errorf("got %+v, want the earlier wait, and the loss at %v", again, o.lostAt)
		}
	})
}

func TestRestartOfAClusterNodeWaitsButMigrationDoesNot(t *testing.T) {
	t.Parallel()
	c := redistest.NewCluster(t, redistest.ClusterOptions{})
	for _, n := range c.Nodes {
		do(t, n.Server, "CONFIG SET appendfsync everysec")
	}
	url, opts := "redis://"+c.Nodes[0].Addr(), Options{Name: "app", AcceptDataLoss: true}
	tryToLead(t, url, opts)
	move := c.BeginMove("{app}")
	for move.Step() {
	}
	move.Finish()
	if o := tryToLead(t, url, opts); o.waits {
		t.Errorf("after a migration: %+v", o)
	}
	owner := c.Master("{app}").Server
	do(t, owner, "CONFIG SET appendonly no", "CONFIG SET appendonly yes", "SAVE")
	testenv.Eventually(t, "the data is on disk", func() bool {
		info := do(t, owner, "INFO persistence")
		return strings.Contains(info, "aof_rewrite_in_progress:0") && strings.Contains(info, "aof_rewrite_scheduled:0")
	})
	crash(t, owner)
	testenv.Eventually(t, "the node serves its slots", func() bool { return strings.Contains(do(t, owner, "CLUSTER INFO"), "cluster_state:ok") })
	if o := tryToLead(t, "redis://"+owner.Addr(), opts); !o.waits {
		t.Errorf("after a restart: %+v", o)
	}
}
