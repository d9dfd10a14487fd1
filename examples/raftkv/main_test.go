package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/tenure-go/tenure/raftlead"
)

// The test binary is also the command, with a record of its work.
const (
	processEnv = "TENURE_RAFTKV_PROCESS" // the fault that the server has
	reachEnv   = "TENURE_RAFTKV_REACH"   // the addresses of the other servers, as peers
)

// The faults that a server may have.
const (
	whole    = "nothing"
	stubborn = "works on when its term has ended"
)

func TestMain(m *testing.M) {
	switch what := os.Getenv(processEnv); what {
	case "":
		os.Exit(m.Run())
	default:
		if err := serveRecorded(what); err != nil {
			fmt.Fprintln(os.Stderr, "raftkv:", err)
			os.Exit(1)
		}
	}
}

// slow skips a test of processes under -short.
func slow(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes, and waits for their elections")
	}
}

// serveRecorded is like run, but records the server's work.
func serveRecorded(what string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	c, err := parse(os.Args[1:])
	if err != nil {
		return err
	}
	if text := os.Getenv(reachEnv); text != "" {
		through := reach{}
		if err := peers(through).Set(text); err != nil {
			return err
		}
		c.reach = through
	}
	ctx = untilEOF(ctx)
	s, err := open(ctx, c)
	switch {
	case ctx.Err() != nil && errors.Is(err, ctx.Err()):
		return nil
	case err != nil:
		return err
	}
	file := traceOf(c.dir+"/..", c.id)
	if what == stubborn {
		s.work = s.stubbornly(file)
	} else {
		s.work = s.recorded(file)
	}
	return s.serve(ctx)
}

// reach has the addresses of proxies through which servers reach each other. A proxy may cut them
// off.
type reach peers

// ServerAddr implements raft.ServerAddressProvider.
func (r reach) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	at, ok := r[id]
	if !ok {
		return "", fmt.Errorf("no server %q", id)
	}
	return at.raft, nil
}

const (
	// steps and step make a unit so long that events often happen in the middle of one.
	steps = 5
	step  = time.Millisecond
)

// recorded returns a function that sweeps, then continues for a short time while the term is held,
// and records its work.
func (s *server) recorded(file string) func(context.Context, *raftlead.Leadership) error {
	return func(ctx context.Context, term *raftlead.Leadership) error {
		u := unit{token: term.Token(), by: s.id, begin: monotonic()}
		if !term.Held() {
			return nil
		}
		err := s.sweep(ctx, term)
		u.end = monotonic()
		for range steps {
			pause(ctx, step)
			if !term.Held() {
				break
			}
			u.end = monotonic()
		}
		return errors.Join(err, u.write(file))
	}
}

// overtime is how long a stubborn server works after its term, unless it is killed first.
const overtime = 30 * time.Second

// stubbornly returns a function that works without a check of its term.
func (s *server) stubbornly(file string) func(context.Context, *raftlead.Leadership) error {
	return func(ctx context.Context, term *raftlead.Leadership) error {
		over := context.WithoutCancel(ctx)
		var until time.Time
		for until.IsZero() || time.Now().Before(until) {
			u := unit{token: term.Token(), by: s.id, begin: monotonic()}
			pause(over, steps*step)
			u.end = monotonic()
			if err := u.write(file); err != nil {
				return err
			}
			if until.IsZero() && ctx.Err() != nil {
				until = time.Now().Add(overtime)
			}
		}
		return nil
	}
}
