package regstore_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

// silent are registers whose notifications begin, and then never bring a change, as behind a proxy that buffers.
type silent struct {
	regstore.Registers
	first map[string]regstore.Version
}

func (s silent) Next(ctx context.Context, _ string, _ regstore.Version) ([]byte, regstore.Version, error) {
	<-ctx.Done()
	return nil, "", ctx.Err()
}

func (s silent) Peek(name string) ([]byte, regstore.Version, bool) {
	if _, ok := s.first[name]; !ok { // only one goroutine calls Peek
		_, s.first[name], _ = s.Load(context.Background(), name)
	}
	return nil, s.first[name], true
}

// slow are registers whose writes take 3 s from some time on.
type slow struct {
	regstore.Registers
	from time.Time
}

func (s slow) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if time.Now().Before(s.from) {
		return s.Registers.Swap(ctx, name, old, value)
	}
	select {
	case <-time.After(3 * time.Second):
		return s.Registers.Swap(ctx, name, old, value)
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func TestADeadLeaderIsReplacedOverABadConnection(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		wrap   func(regstore.Registers) regstore.Registers
		within time.Duration
	}{
		"silent notifications": {func(r regstore.Registers) regstore.Registers { return silent{r, map[string]regstore.Version{}} }, 2 * tenure.DefaultTTL},
		"writes of 3 s":        {func(r regstore.Registers) regstore.Registers { return slow{r, time.Now().Add(time.Second)} }, 3 * tenure.DefaultTTL},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				server := regstore.NewMemory()
				join := func(r regstore.Registers) (*tenure.Member, *faultstore.Store) {
					st := faultstore.New(regstore.New(r, regstore.Options{Name: "registers"}))
					t.Cleanup(func() { _ = st.Close() })
					m, err := tenure.Join(t.Context(), st, tenure.Options{})
					if err != nil {
						t.Fatal(err)
					}
					t.Cleanup(func() { _ = m.Close() }) // one is cut off
					return m, st
				}
				a, wire := join(server)
				old, err := a.Campaign(t.Context(), "x", tenure.CampaignOptions{})
				if err != nil {
					t.Fatal(err)
				}
				b, _ := join(c.wrap(server))
				const lives = time.Minute
				time.AfterFunc(lives, func() { // the host fails: its handle must not end its own lease
					wire.Inject(faultstore.Fault{Kind: faultstore.Partition})
					_ = wire.Close()
				})
				ctx, cancel := context.WithTimeout(t.Context(), lives+c.within)
				defer cancel()
				if _, err := b.Campaign(ctx, "x", tenure.CampaignOptions{}); err != nil {
					t.Fatalf("no leader %v after the death: %v", c.within, err)
				}
				if old.Held() {
					t.Error("two members lead")
				}
			})
		})
	}
}
