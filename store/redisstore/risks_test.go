//go:build unix

package redisstore

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// wantRisk checks that members refuse both forms of the store at url with the given words, and that other callers pass.
func wantRisk(t *testing.T, url, says string, passing ...string) {
	t.Helper()
	for _, form := range []string{"name=app", "key=app"} {
		_, err := OpenURL(t.Context(), url+form)
		wantError(t, err, store.ErrInvalid, says)
		wantError(t, err, store.ErrInvalid, "accept=data-loss")
		for _, param := range append(passing, "accept=data-loss") {
			testenv.Check(t, use(t.Context(), url+form+"&"+param))
		}
		reader, _, err := storeurl.Options{ReadOnly: true}.Open(t.Context(), url+form, Driver())
		testenv.Check(t, err)
		if warning := store.Warning(reader); warning != "" {
			t.Errorf("a reader is warned: %s", warning)
		}
		testenv.Check(t, reader.Close())
	}
}

func TestEvictionIsRefused(t *testing.T) {
	t.Parallel()
	url := "redis://" + redistest.New(t, "--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru").Addr() + "/?"
	wantRisk(t, url, "set maxmemory-policy")
	wantError(t, use(t.Context(), url+"name=app&replicas=0"), store.ErrInvalid, "set maxmemory-policy")
	_, err := Open(t.Context(), url, Options{Name: "app"})
	wantError(t, err, store.ErrInvalid, "Options.AcceptDataLoss")
}

func TestServerWithoutInfoIsRefused(t *testing.T) {
	t.Parallel()
	wantRisk(t, "redis://"+redistest.New(t, "--rename-command", "INFO", "").Addr()+"/?", "allow INFO", "replicas=0")
}

func TestSentinelNeedsTwoReplicas(t *testing.T) {
	t.Parallel()
	master := redistest.New(t, "--repl-diskless-sync-delay", "0")
	sentinel := watchedBy(t, master)
	url := "redis://" + sentinel.Addr() + "/?master_name=main&"
	opens := func(when string, waits bool) {
		t.Helper()
		st := openedStrictly(t, url, Options{Name: "app"})
		if got := st.full.raw.conn.quorum().waits(); got != waits {
			t.Errorf("%s: writes wait for replicas: %v", when, got)
		}
	}
	opens("without a replica", false)

	first := testenv.Own(t, master.Replicate)
	monitor(t, sentinel, master, 1)
	wantRisk(t, url, "add a second replica", "replicas=0", "replicas=1")
	first.Kill() // or it is cut off, and about to be promoted
	testenv.Eventually(t, "the replica is gone", func() bool { return strings.Contains(do(t, master, "INFO replication"), "connected_slaves:0") })
	wantRisk(t, url, "add a second replica")

	testenv.Check(t, first.Run(t.Context()))
	testenv.Own(t, master.Replicate)
	monitor(t, sentinel, master, 2)
	do(t, sentinel, "ACL SETUSER default -sentinel +sentinel|get-master-addr-by-name")
	opens("if only the master reports two replicas", true)
	do(t, sentinel, "ACL SETUSER default +sentinel")
	first.Kill()
	opens("while one of two replicas is down", true)
}

func TestLaterRiskEndsNoTermAndBeginsNone(t *testing.T) {
	t.Parallel()
	inBothForms(t, func(t *testing.T, opts Options) {
		s := redistest.New(t)
		tryToLead(t, "redis://"+s.Addr(), opts)
		opts.AcceptDataLoss = false
		st := openedStrictly(t, "redis://"+s.Addr(), opts)
		lease, err := st.Grant(t.Context(), time.Hour)
		testenv.Check(t, err)
		do(t, s, "CONFIG SET maxmemory 1gb", "CONFIG SET maxmemory-policy allkeys-lru")
		st.settings.Expire()
		testenv.Eventually(t, "the store warns", func() bool { return strings.Contains(st.Warning(), "may evict") })
		_, err = st.Renew(t.Context(), lease.ID)
		testenv.Check(t, err)
		_, err = st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(keyspace.SeatKey("other"), nil, lease.ID)}})
		if _, refused := errors.AsType[*failover.RiskError](err); !refused {
			t.Errorf("a new seat: got %v, want a refusal", err)
		}
	})
}
