package tenure

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/election/peer"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// After a freeze, the user's goroutines can run before that of the session. Here the session's goroutine never runs.
func TestAThawedMemberClaimsNothingThatOthersMayHaveTaken(t *testing.T) {
	t.Parallel()
	const ttl, peerTimeout = time.Minute, 2 * time.Second
	for name, c := range map[string]struct {
		peers  *peers
		freeze time.Duration
	}{
		"the store has ended the lease":     {nil, ttl},
		"a deputy may have ended the lease": {&peers{endpoint: &peer.Endpoint{}}, peerTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			st := memstore.New()
			defer st.Close()
			opts, err := Options{TTL: ttl, PeerListen: "127.0.0.1", PeerTimeout: peerTimeout}.withDefaults(st.Capabilities())
			testenv.Check(t, err)
			m := newMember(st, opts)
			m.peers = c.peers // a socket would stop virtual time
			s, err := m.openSession(t.Context(), store.Query{})
			testenv.Check(t, err)
			m.sessionStarted(s)
			term := newLeadership(s, &candidacy{election: "x", ctx: t.Context()}, 1, s.core.Deadline())
			testenv.Check(t, m.Healthy())

			time.Sleep(c.freeze) // virtual time
			if term.Held() {
				t.Errorf("%s, but the term is held", name)
			}
			if err := m.Healthy(); !errors.Is(err, ErrSessionExpired) {
				t.Errorf("%s, but Healthy returns %v", name, err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if _, err := m.Session(ctx); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s, but Session does not wait for the next one: %v", name, err)
			}
		})
	}
}

// The history ends such a term at its deadline, or it would overlap the next one. If the deadline seems to lie before the term, the
// history takes the present.
func TestTheHistoryDatesALossThatWasNoticedLate(t *testing.T) {
	t.Parallel()
	const age = 10 * time.Minute
	for late, want := range map[time.Duration]time.Duration{time.Minute: age - time.Minute, 24 * time.Hour: age} {
		synctest.Test(t, func(t *testing.T) {
			st := memstore.New()
			defer st.Close()
			m, err := Join(t.Context(), st, Options{TTL: time.Hour, History: true})
			testenv.Check(t, err)
			l, err := m.Campaign(t.Context(), "x", CampaignOptions{})
			testenv.Check(t, err)
			time.Sleep(age) // virtual time
			synctest.Wait()
			l.evidence.Set(l.s.clock.Now().Add(-late)) // as if the clock had jumped
			if l.Held() {
				t.Error("the term is held after its deadline")
			}
			synctest.Wait()
			testenv.Check(t, m.Close())
			terms, err := NewView(st, "x").History(t.Context())
			testenv.Check(t, err)
			got, cause := terms[0].To.Sub(terms[0].From), terms[0].Cause
			if got != want || want < age && !strings.Contains(cause, "frozen") {
				t.Errorf("noticed %v late: the term has lasted %v, want %v; its cause is %q", late, got, want, cause)
			}
		})
	}
}
