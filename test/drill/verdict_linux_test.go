package drill

import (
	"slices"
	"time"
)

// noteAlerts records the beginnings and ends of alerts. An alert of the incident must not end before the repair.
func (s *site) noteAlerts() {
	now, firing := time.Now(), s.prometheus.query(`ALERTS{alertstate="firing"}`, "alertname")
	for _, alert := range firing {
		delete(s.ended, alert)
		if s.isAwaited(alert) {
			s.fired[alert] = now
			s.t.Logf("%s fires", alert)
		}
	}
	for alert := range s.fired {
		if slices.Contains(firing, alert) || !s.ended[alert].IsZero() {
			continue
		}
		s.ended[alert] = now
		if !s.repaired.IsZero() || !slices.Contains(s.raises, alert) {
			continue
		}
		if s.storeWasSlow() {
			s.t.Logf("REPEATED: %s has ended because the shared store was too slow to read; waiting for it to fire again", alert)
			delete(s.fired, alert)
		} else {
			s.t.Errorf("%s has ended before the repair", alert)
		}
	}
}

// storeWasSlow reports whether a scrape has just failed to read a server that no scenario harms. Most alerts then resolve, as
// docs/states.md says.
func (s *site) storeWasSlow() bool {
	return !s.ownServer && len(s.prometheus.query(`min_over_time(tenure_store_readable[1m]) == 0`, "instance")) > 0
}

func (s *site) isAwaited(alert string) bool { return s.fired[alert].IsZero() }

// awaitAlerts returns when it is time for the repair.
func (s *site) awaitAlerts() {
	if !s.superviseUntil(limitToFire, func() bool { return !slices.ContainsFunc(s.raises, s.isAwaited) }) {
		s.t.Fatalf("not all of %v have fired within %v; the status is:\n%s", s.raises, limitToFire, s.tenure("status"))
	}
	s.pass(timeToRepair)
	if slices.ContainsFunc(s.raises, s.isAwaited) { // see storeWasSlow
		s.awaitAlerts()
	}
	s.repaired = time.Now()
}

// awaitCalm waits until no alert fires or is pending, and then looks for false alarms in all of Prometheus's data.
func (s *site) awaitCalm() {
	if len(s.raises) == 0 {
		s.pass(aftermath)
	} else if s.repaired.IsZero() {
		s.t.Fatal("the incident must call awaitAlerts")
	}
	var active []string
	calm := s.superviseUntil(limitToEnd, func() bool {
		active = s.prometheus.query(`ALERTS{alertname!="`+endsAfterAnHour+`"}`, "alertname")
		return len(active) == 0
	})
	if !calm {
		s.t.Errorf("%v have not ended within %v", active, limitToEnd)
	}
	s.noteAlerts()
	for _, alert := range s.prometheus.query(`max by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))`, "alertname") {
		if !slices.Contains(s.raises, alert) && !slices.Contains(s.mayRaise, alert) {
			s.t.Errorf("%s was a false alarm", alert)
		}
	}
	s.prometheus.checkRules()
}
