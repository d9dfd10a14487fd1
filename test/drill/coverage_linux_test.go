package drill

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

const needsServers = `it is about "tenure serve", which is not a store of the drill`

// withoutIncident has the reason for each alert that the drill does not raise. Only promtool tests their rules.
var withoutIncident = map[string]string{
	"JobBlocked":               "no job of the drill runs in order",
	"JobReplicasDiverged":      "the replicas must differ for an hour",
	"ServerLost":               needsServers,
	"ServersWithoutMajority":   needsServers,
	"ServerDataDiffer":         needsServers,
	"ServerDatabaseFull":       needsServers,
	"ServerCertificateExpires": needsServers,
}

func shippedAlerts(t *testing.T) (names []string) {
	for _, file := range []string{rulesFile, optionalFile} {
		names = append(names, testenv.Recipes(t, "promtrace/"+file, `- alert: *(\S+)`)...)
	}
	return names
}

func TestEachAlertHasAnIncidentOrAReason(t *testing.T) {
	t.Parallel()
	var raised []string
	for _, incident := range incidents {
		raised = append(raised, incident.raises...)
	}
	all := shippedAlerts(t)
	for _, alert := range all {
		if slices.Contains(raised, alert) == (withoutIncident[alert] != "") {
			t.Errorf("%s needs either an incident or a reason in withoutIncident", alert)
		}
	}
	for _, alert := range slices.AppendSeq(raised, maps.Keys(withoutIncident)) {
		if !slices.Contains(all, alert) {
			t.Errorf("the drill names %s, but no such alert is shipped", alert)
		}
	}
}

func TestTheGuideBeginsWithEachAlert(t *testing.T) {
	t.Parallel()
	beginning, _, _ := strings.Cut(testenv.ReadRepository(t, "docs/guide/monitoring.md"), "\n## ")
	for _, alert := range shippedAlerts(t) {
		if !strings.Contains(beginning, "`"+alert+"`") {
			t.Errorf("the first table of monitoring.md needs a row for %s", alert)
		}
	}
}
