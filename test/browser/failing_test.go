//go:build unix

package browser

import (
	"context"
	"errors"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestAFailingElectionIsInTheHeadline(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	st := w.open()
	page := open(t, w.ui("127.0.0.1:0").url, screen(360, 740, "light"))
	m, err := tenure.Join(t.Context(), st, tenure.Options{ID: "host-a", History: true, TTL: tenure.MaxTTL})
	testenv.Check(t, err)
	defer m.Close()
	for range 3 {
		_ = m.Lead(t.Context(), "web", func(context.Context, tenure.Term) error { return errors.New("<b>no broker") }, tenure.LeadOptions{})
	}
	_, err = m.Campaign(t.Context(), "web", tenure.CampaignOptions{})
	testenv.Check(t, err)
	page.awaitText("#summary", "1 election, 1 failing")
	page.awaitText("#elections", "failing: 3 terms in a row")
	page.awaitText("#elections", "<b>no broker")
	page.expectFits(360)
}
