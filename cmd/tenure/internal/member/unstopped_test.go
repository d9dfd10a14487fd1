//go:build unix

package member

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/tenure-go/tenure/cmd/tenure/internal/member/listen"
)

func TestTheGaugeOfUnstoppedWorkNeedsNoStore(t *testing.T) {
	t.Parallel()
	p := &Process{flags: &Flags{ID: "a"}, Status: &Status{}}
	defer p.unstopped.Close()
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(p.UnstoppedMetric())
	for _, reason := range []string{"exit code 1", ""} {
		p.SetUnstopped("n", reason)
		w := httptest.NewRecorder()
		listen.MetricsPage(registry).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
		if strings.Contains(w.Body.String(), `tenure_unstopped_work{election="n",member="a"} 1`) != (reason != "") {
			t.Errorf("with the reason %q the metrics are:\n%s", reason, w.Body)
		}
	}
}
