package promtrace

import (
	"context"
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/tenure-go/tenure/internal/snapshot"
	"github.com/tenure-go/tenure/internal/unstopped"
	"github.com/tenure-go/tenure/store"
)

// scrapeTimeout limits the reads of one scrape. By default Prometheus gives up after 10 s, and a
// registry may call two collectors in turn.
const scrapeTimeout = 4 * time.Second

// storeCollector reads some parts of a snapshot at each scrape. An error becomes a metric, because a
// failed scrape would also hide all other metrics of the process.
type storeCollector struct {
	st       store.Store
	part     snapshot.Parts
	readable *prometheus.Desc
	descs    []*prometheus.Desc
	render   func(snapshot.Entry) []prometheus.Metric // each entry has one of the parts
}

func readableDesc(records string) *prometheus.Desc {
	const help = "1 if this scrape has read all records; 0 if the store failed or has a corrupt record."
	return prometheus.NewDesc("tenure_store_readable", help, nil, prometheus.Labels{"records": records})
}

// Describe implements prometheus.Collector.
func (c *storeCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- c.readable
	for _, d := range c.descs {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *storeCollector) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	s, err := snapshot.Read(ctx, c.st, c.part)
	ch <- gauge(c.readable, number(errors.Join(err, s.Incomplete) == nil))
	if c.part&snapshot.Outages != 0 && s.Wait != nil {
		ch <- gauge(storeWait, s.Wait.Left().Seconds(), s.Wait.Cause)
	}
	for _, e := range s.Entries {
		for _, m := range c.render(e) {
			ch <- m
		}
	}
}

var electionOutage = prometheus.NewDesc("tenure_election_outage", "1 for an election that has lost all its members.", []string{"election"}, nil)

var unstoppedWork = prometheus.NewDesc("tenure_unstopped_work", unstopped.MetricHelp, []string{"election", "member"}, nil)

// Outages returns a collector for the elections of st that have lost all their members, and whose
// last term did not end cleanly. Jobs and paused elections do not count. It needs members with
// tenure.Options.History. The collector also has the work that members of the command tenure have
// failed to stop. Each scrape reads the store, for at most 4 s.
func Outages(st store.Store) prometheus.Collector {
	return &storeCollector{st, snapshot.Outages | snapshot.Unstopped, readableDesc("elections"), []*prometheus.Desc{electionOutage, unstoppedWork, storeWait}, outageMetrics}
}

func outageMetrics(e snapshot.Entry) (all []prometheus.Metric) {
	if e.Outage != nil {
		all = append(all, gauge(electionOutage, 1, label(e.Election)))
	}
	for _, w := range e.Unstopped {
		all = append(all, gauge(unstoppedWork, 1, label(w.Election), label(w.Member)))
	}
	return all
}
