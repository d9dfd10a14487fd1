package ordinary

import (
	"context"
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

// A database is a PostgreSQL server, perhaps with an asynchronous standby.
type database struct {
	t                *testing.T
	primary, standby *pgtest.Server
	url              string
}

func newDatabase(t *testing.T, withStandby bool) *database {
	d := &database{t: t, primary: pgtest.New(t)}
	d.url = d.primary.URL("postgres")
	if withStandby {
		d.standby = testenv.Own(t, func(ctx context.Context) (*pgtest.Server, error) { return d.primary.Replicate(ctx) })
		d.url = strings.Replace(d.url, d.primary.Addr(), d.primary.Addr()+","+d.standby.Addr(), 1) + "&target_session_attrs=read-write"
		d.awaitStandby()
	}
	return d
}

func (d *database) sql(server *pgtest.Server, statement string) string {
	out, err := server.SQL(d.t.Context(), statement)
	testenv.Check(d.t, err)
	return out
}

func (d *database) awaitStandby() {
	testenv.Eventually(d.t, "the standby follows the primary", func() bool {
		return d.sql(d.primary, "SELECT state FROM pg_stat_replication") == "streaming"
	})
}

func (d *database) restart(outage time.Duration) {
	ctx, end := d.t.Context(), time.Now().Add(outage)
	testenv.Check(d.t, d.primary.Shutdown(ctx))
	sleepUntil(ctx, end)
	testenv.Check(d.t, d.primary.Run(ctx))
}

// promote loses no commit, because a primary that shuts down first sends all of them to its standby.
func (d *database) promote(outage time.Duration) {
	ctx, end := d.t.Context(), time.Now().Add(outage)
	testenv.Check(d.t, d.primary.Shutdown(ctx))
	d.checkStandby()
	sleepUntil(ctx, end)
	testenv.Check(d.t, d.standby.Promote(ctx))
	d.primary, d.standby = d.standby, d.primary
}

// checkStandby ends the test unless the standby has the checkpoint that the primary wrote at its shutdown.
func (d *database) checkStandby() {
	tool := d.primary.Tool(d.t.Context(), "pg_controldata", d.primary.Data())
	tool.Env = []string{"LC_ALL=C"}
	control, err := tool.Output()
	testenv.Check(d.t, err)
	last := regexp.MustCompile(`Latest checkpoint location: *(\S+)`).FindSubmatch(control)
	if last == nil || d.sql(d.standby, fmt.Sprintf("SELECT pg_last_wal_receive_lsn() > '%s'", last[1])) != "t" {
		d.t.Fatalf("the standby lacks the end of the primary's log:\n%s", control)
	}
}

// mend prepares the next promotion. After a promotion, the old primary becomes the standby.
func (d *database) mend() {
	if d.standby.Process() == nil {
		testenv.Check(d.t, d.standby.Follow(d.t.Context(), d.primary))
	}
	d.awaitStandby()
}

// starved is the time for an answer beyond which a database counts as short of processor time.
const starved = time.Second

// A stall is a wait for an answer that took longer than starved.
type stall struct{ began, ended time.Time }

// timeAnswers connects to both servers each second, until the test ends or stop is called.
func (d *database) timeAnswers() (stop func() []stall) {
	const askForTLS = "\x00\x00\x00\x08\x04\xd2\x16\x2f" // a new process of the server answers this with one byte
	ctx, cancel := context.WithCancel(d.t.Context())
	addresses := []string{d.primary.Addr(), d.standby.Addr()}
	var stalls []stall
	var timing sync.WaitGroup
	timing.Go(func() {
		for due := time.Now(); ctx.Err() == nil; sleepUntil(ctx, due) {
			for _, address := range addresses {
				conn, err := net.DialTimeout("tcp", address, testenv.Patience)
				if err != nil {
					continue // an outage
				}
				// Only the time counts. A server that shuts down may close the connection instead.
				_ = conn.SetDeadline(time.Now().Add(testenv.Patience))
				_, _ = io.WriteString(conn, askForTLS)
				_, _ = conn.Read(make([]byte, 1))
				_ = conn.Close()
			}
			now := time.Now()
			if now.Sub(due) > starved { // also if the whole machine stood still during the sleep
				stalls = append(stalls, stall{due, now})
			}
			due = now.Add(time.Second)
		}
	})
	d.t.Cleanup(timing.Wait)
	return func() []stall {
		cancel()
		timing.Wait()
		return stalls
	}
}

// sleepUntil lets the time of a scenario pass.
func sleepUntil(ctx context.Context, moment time.Time) {
	select {
	case <-time.After(time.Until(moment)):
	case <-ctx.Done():
	}
}
