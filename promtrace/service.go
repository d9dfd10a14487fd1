package promtrace

import (
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/store"
)

// ForService returns a value for [service.Options.Metrics]. When the service runs, it registers the metrics of its member with reg, and
// also [Jobs], [Shards] and [Outages]. The service's handler serves all of reg at /metrics. If reg is nil, the service gets a registry of
// its own. Each service needs its own value and its own registry.
func ForService(reg *prometheus.Registry) service.Metrics {
	if reg == nil {
		reg = prometheus.NewRegistry()
	}
	return &ofService{reg: reg, Handler: promhttp.HandlerFor(reg, promhttp.HandlerOpts{})}
}

type ofService struct {
	*Metrics // nil before Bind
	http.Handler
	reg   *prometheus.Registry
	bound atomic.Bool
}

// Bind is called by service.Service.Run, before the methods of Metrics.
func (s *ofService) Bind(st store.Store, member string, elections []string) (err error) {
	if s.bound.Swap(true) {
		return fmt.Errorf("%w: these metrics belong to another service; call promtrace.ForService for each", tenure.ErrInvalid)
	}
	s.Metrics, err = New(s.reg, member, Options{Elections: elections})
	if err = errors.Join(err, s.reg.Register(Jobs(st)), s.reg.Register(Shards(st)), s.reg.Register(Outages(st))); err != nil {
		return fmt.Errorf("%w: give promtrace.ForService a registry without other metrics of Tenure: %w", tenure.ErrInvalid, err)
	}
	return nil
}
