//go:build unix

package kubestore

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/store"
)

// overloaded opens a store whose API server serves only get, create and update while busy is true. If code is 0, other requests hang.
func overloaded(t *testing.T, space string, code int, busy *atomic.Bool) *Store {
	t.Helper()
	conf := over(config(t, kubetest.Member), func(r *http.Request) *http.Response {
		listOrWatch := r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/leases")
		if !busy.Load() || !listOrWatch && r.Method != http.MethodDelete {
			return nil
		}
		if code == 0 {
			<-r.Context().Done()
			return nil
		}
		rejected := answer(r, code, "")
		rejected.Header.Set("Retry-After", "1")
		return rejected
	})
	s, err := Open(t.Context(), conf, Options{Namespace: space})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	return s
}

func TestAMemberLeadsWhileItsOtherRequestsAreQueued(t *testing.T) {
	t.Parallel()
	for name, code := range map[string]int{"queued": 0, "rejected": http.StatusTooManyRequests, "failing": http.StatusServiceUnavailable} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var busy atomic.Bool
			busy.Store(true)
			defer busy.Store(false)
			s := overloaded(t, namespace(t, allVerbs), code, &busy)
			ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
			defer cancel()
			_, err := join(t, s, "a").Campaign(ctx, "n", tenure.CampaignOptions{})
			testenv.Check(t, err)
			if warning := s.Warning(); warning != "" {
				t.Errorf("a correct role causes a warning: %s", warning)
			}
		})
	}
}

func TestALateRefusalOfDeleteIsAWarning(t *testing.T) {
	t.Parallel()
	var busy atomic.Bool
	busy.Store(true)
	s := overloaded(t, namespace(t, `"get", "list", "watch", "create", "update"`), 0, &busy)
	busy.Store(false)
	testenv.Eventually(t, "a warning names the rule", func() bool {
		return strings.Contains(s.Warning(), "deleting") && strings.Contains(s.Warning(), rule)
	})
	join(t, s, "a") // a member that has led must be able to join again
}

func TestWaitingMemberSurvivesARewriteOfItsKubeconfig(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "config")
	testenv.Check(t, os.WriteFile(file, nil, 0o600))
	attempts := 0
	err := store.Await(t.Context(), func(ctx context.Context) (err error) {
		attempts++
		switch attempts {
		case 1:
			err = store.ErrUnavailable
		case 2:
			_, err = OpenURL(ctx, "kube://default/store?kubeconfig="+file)
		}
		return err
	}, nil)
	if err != nil || attempts != 3 {
		t.Errorf("got %v after %d attempts", err, attempts)
	}
}
