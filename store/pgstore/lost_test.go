//go:build unix

package pgstore

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// An observer ends a lease whose pulse stays the same for a TTL. So a renewal must not write the
// pulse of one that the server has lost.
func TestAPulseDoesNotRepeatAfterALostRenewal(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	st := open(t, url, Options{})
	lease, err := st.Grant(t.Context(), time.Hour)
	testenv.Check(t, err)
	renew := func() string {
		_, err := st.Renew(t.Context(), lease.ID)
		testenv.Check(t, err)
		return exec1(t, url, "SELECT pulse::text FROM tenure.leases")
	}
	kept, lost := renew(), renew()
	exec1(t, url, "UPDATE tenure.leases SET pulse = "+kept)
	if next := renew(); next == lost || next == kept {
		t.Errorf("pulses %s and %s; after the loss of the second one, %s", kept, lost, next)
	}
}

func TestAMemberLeadsAgainAfterTheSchemaWasDropped(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	testenv.Check(t, operatetest.LeadsAgain(t.Context(), open(t, url, Options{}), func() {
		testenv.Eventually(t, "the schema is dropped", func() bool { // a deadlock with a commit can end the attempt
			return server(t).Tool(t.Context(), "psql", url, "-c", "DROP SCHEMA tenure CASCADE").Run() == nil
		})
	}))
}

func TestASilentFirstHostIsPassedBy(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections, and nobody answers
	testenv.Check(t, err)
	defer silent.Close()
	url = strings.Replace(url, "@", "@"+silent.Addr().String()+",", 1)
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second) // the pool's own timeout is two minutes
	defer cancel()
	testenv.Check(t, store.Await(ctx, func(ctx context.Context) error {
		st, err := Open(ctx, url, Options{})
		if err == nil {
			err = st.Close()
		}
		return err
	}, nil))
}

// No process remembers the base when the standby is promoted, as between two runs of a nightly job.
func TestAPromotionKeepsARaisedBase(t *testing.T) {
	t.Parallel()
	primary, standby, url := pair(t)
	before, err := Open(t.Context(), url, Options{})
	testenv.Check(t, err)
	_, err = before.Grant(t.Context(), time.Second) // the hold takes as long as the longest lease
	testenv.Check(t, err)
	const high = 1 << 40
	testenv.Check(t, store.Raise(t.Context(), before, high))
	testenv.Check(t, before.Close())
	replayed(t, primary, standby)
	primary.Kill()
	testenv.Check(t, standby.Promote(t.Context()))

	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	after := open(t, url, Options{})
	var l store.Listing
	testenv.Check(t, store.Await(ctx, func(ctx context.Context) (err error) {
		l, err = after.List(ctx, store.Keys("a"))
		return err
	}, nil))
	if l.Revision <= high {
		t.Errorf("revision %d after the promotion, and more than %d before", l.Revision, int64(high))
	}
}
