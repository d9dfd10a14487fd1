package snapshot

import (
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/status/electionhealth"
	"github.com/tenure-go/tenure/internal/status/shardhealth"
	"github.com/tenure-go/tenure/once"
)

// The outages may be older or newer than the other parts.
func TestTheOtherPartsOverruleAnOutage(t *testing.T) {
	t.Parallel()
	with := func(s tenure.Status) results {
		s.Election = "n"
		return results{elections: []tenure.Status{s}}
	}
	for name, c := range map[string]struct {
		results
		outage bool
	}{
		"nothing else":          {results{}, true},
		"a withdrawn candidate": {with(tenure.Status{Candidates: []tenure.Candidate{{State: "withdrawn"}}}), true},
		"a waiting candidate":   {with(tenure.Status{Candidates: []tenure.Candidate{{State: "waiting"}}}), false},
		"a leader":              {with(tenure.Status{Leader: &tenure.Leader{}}), false},
		"a pause":               {with(tenure.Status{Paused: &tenure.Reason{}}), false},
		"a job":                 {results{jobs: []once.Job{{Name: "n"}}}, false},
		"a group":               {results{groups: []shardhealth.Group{{Group: "n"}}}, false},
	} {
		c.outages = []electionhealth.Finding{{Election: "n", Outage: &electionhealth.Outage{Election: "n"}}}
		if s := c.merge(); len(s.Entries) != 1 || (s.Entries[0].Outage != nil) != c.outage {
			t.Errorf("with %s: got %+v, want an outage: %v", name, s.Entries, c.outage)
		}
	}
}
