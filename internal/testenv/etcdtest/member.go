package etcdtest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Member is one etcd process. Its methods may be called from many goroutines.
type Member struct {
	*testenv.Server
	Name     string
	Endpoint string // URL that clients use
	metrics  string // URL of health and metrics, never with TLS

	peer       string         // URL that it listens on for its peers
	advertised string         // URL that its peers use
	peers      *testenv.Proxy // between these two URLs, nil without Options.Partitions
	id         string         // ID among its peers

	command []string
}

// Start starts the process unless it is running. It does not wait until the member serves: see
// Cluster.Await.
func (m *Member) Start() error {
	if m.Process() != nil {
		return nil
	}
	cmd := testenv.Command(m.command...)
	cmd.Env = append(os.Environ(), "TENURE_SKEW="+m.File("clock"), "TENURE_STALL="+m.File("stall"))
	return m.Launch(cmd)
}

// Stop freezes the process: its connections stay open, but do not answer.
func (m *Member) Stop() error {
	if p := m.Process(); p != nil {
		return p.Freeze(context.Background())
	}
	return fmt.Errorf("etcd %s is not running", m.Name)
}

// Cont continues a frozen process.
func (m *Member) Cont() error {
	if p := m.Process(); p != nil {
		return p.Thaw()
	}
	return fmt.Errorf("etcd %s is not running", m.Name)
}

// SetClock sets the member's wall clock ahead of this host's, by a number of whole seconds. It
// waits until the member shows the new time. It needs Options.SettableClocks.
func (m *Member) SetClock(ctx context.Context, ahead time.Duration) error {
	next := m.File("clock.next")
	if err := os.WriteFile(next, strconv.AppendInt(nil, int64(ahead/time.Second), 10), 0o600); err != nil {
		return err
	}
	if err := os.Rename(next, m.File("clock")); err != nil {
		return err
	}
	return testenv.Poll(ctx, func() (bool, error) {
		const slack = 10 * time.Second // for whole seconds, and the time of the answer
		return m.now(ctx).Sub(time.Now().Add(ahead)).Abs() < slack, nil
	})
}

// StallDisk makes the member's disk hang: no write reaches it. It needs Options.StallableDisks.
func (m *Member) StallDisk() error { return os.WriteFile(m.File("stall"), nil, 0o600) }

// UnstallDisk makes the disk work again.
func (m *Member) UnstallDisk() error { return os.Remove(m.File("stall")) }

// ID returns the member's ID among its peers.
func (m *Member) ID() (uint64, error) { return strconv.ParseUint(m.id, 16, 64) }

// now returns the time on the member's clock, or zero if the member does not answer.
func (m *Member) now(ctx context.Context) time.Time {
	page, err := m.get(ctx, "/health")
	if err != nil {
		return time.Time{}
	}
	now, _ := http.ParseTime(page.Header.Get("Date")) // zero with an error
	return now
}

// get reads a page of the member's metrics server.
func (m *Member) get(ctx context.Context, path string) (testenv.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // it may be frozen
	defer cancel()
	return testenv.Request{URL: m.metrics + path}.Do(ctx)
}

func (m *Member) healthy(ctx context.Context) error {
	page, err := m.get(ctx, "/health")
	if err == nil && !strings.Contains(page.Body, `"health":"true"`) {
		return errors.New(page.Body)
	}
	return err
}

// leads reports whether the member says that it is etcd's leader.
func (m *Member) leads(ctx context.Context) bool { return m.metric(ctx, "etcd_server_is_leader") == 1 }

// Watchers returns the number of watches that the member serves.
func (m *Member) Watchers(ctx context.Context) int {
	return int(m.metric(ctx, "etcd_debugging_mvcc_watcher_total"))
}

// Logins returns the number of password logins that the member has received.
func (m *Member) Logins(ctx context.Context) int {
	return m.count(ctx, `grpc_server_started_total{grpc_method="Authenticate",grpc_service="etcdserverpb.Auth",grpc_type="unary"}`)
}

// Proposals returns the number of entries in etcd's log that the member has committed.
func (m *Member) Proposals(ctx context.Context) int {
	return m.count(ctx, "etcd_server_proposals_committed_total")
}

// metric returns one of the member's metrics, or 0 if the member does not answer. The name
// includes the labels.
func (m *Member) metric(ctx context.Context, name string) float64 {
	value, _ := m.ask(ctx, name)
	return value
}

// count is metric for a member that is running. It retries, because a busy member may not answer
// in time.
func (m *Member) count(ctx context.Context, name string) (n int) {
	_ = testenv.Poll(ctx, func() (bool, error) {
		value, err := m.ask(ctx, name)
		n = int(value)
		return err == nil, nil
	})
	return n
}

// ask returns one of the member's metrics, or 0 if the member does not have it yet.
func (m *Member) ask(ctx context.Context, name string) (float64, error) {
	page, err := m.get(ctx, "/metrics")
	for line := range strings.Lines(page.Body) {
		if text, ok := strings.CutPrefix(line, name+" "); ok && err == nil {
			return strconv.ParseFloat(strings.TrimSpace(text), 64)
		}
	}
	return 0, err
}
