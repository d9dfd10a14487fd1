package drill

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// A table has a row for each alert that a scenario has raised, or should have raised.
type table struct {
	mu   sync.Mutex
	rows []string
}

func row(cells ...any) string { return fmt.Sprintf("%-52s %-9s %-21s %8s %8s  %s\n", cells...) }

func (t *table) add(s *site) {
	alerts := slices.AppendSeq(slices.Clone(s.raises), maps.Keys(s.fired))
	if len(alerts) == 0 {
		alerts = []string{"none"}
	}
	result := "ok"
	if s.t.Failed() {
		result = "FAILED"
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, alert := range alerts {
		t.rows = append(t.rows, row(s.name, s.store.Kind, alert, between(s.began, s.fired[alert]), between(s.repaired, s.ended[alert]), result))
	}
}

func between(from, to time.Time) string {
	if from.IsZero() || to.Before(from) {
		return "-"
	}
	return to.Sub(from).Round(time.Second).String()
}

func (t *table) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	rows := slices.Compact(slices.Sorted(slices.Values(t.rows)))
	return row("incident or event", "store", "alert", "to fire", "to end", "result") + strings.Join(rows, "")
}
