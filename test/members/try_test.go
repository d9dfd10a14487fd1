package members_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestTryLeadSaysThatItsContextIsTooShortForADeadLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		registers := regstore.NewMemory()
		join := func() (*tenure.Member, store.Store) {
			st := regstore.New(registers, regstore.Options{})
			m, err := tenure.Join(t.Context(), st, tenure.Options{})
			testenv.Check(t, err)
			t.Cleanup(func() { _, _ = m.Close(), st.Close() })
			return m, st
		}
		dead, st := join()
		_, err := dead.Campaign(t.Context(), "x", tenure.CampaignOptions{})
		testenv.Check(t, errors.Join(err, st.Close()))
		time.Sleep(time.Minute) // in virtual time
		m, _ := join()
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		err = m.TryLead(ctx, "x", func(context.Context, tenure.Term) error { return nil }, tenure.LeadOptions{})
		if !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "dead leader") {
			t.Errorf("got %v", err)
		}
	})
}
