package diagnose

import (
	"fmt"
	"strings"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/store/storeurl"
)

// risk is a way to get two leaders although the store keeps every rule.
type risk struct {
	Name   string `json:"name"`
	Why    string `json:"why"`
	Remedy string `json:"remedy"`
}

// risks returns the risks that follow from the URL and the store's capabilities. The driver's warning is free text, so it is
// reported beside them, and not interpreted.
func (t *trial) risks() []risk {
	found := []risk{} // in JSON a list, and never null
	if t.private {
		found = append(found, risk{
			Name:   "private-store",
			Why:    "no store is named, so each user on each host has a private file, and elects a leader there",
			Remedy: "give all members the same --store or TENURE_STORE",
		})
	}
	if t.opened != t.url {
		found = append(found, risk{
			Name:   "spelling",
			Why:    "this URL leads to a store that an earlier release made by misreading it; a member with the corrected URL would use another store",
			Remedy: fmt.Sprintf("give all members the URL %q", storeurl.Redacted(t.opened)),
		})
	}
	if t.caps.Forgetful {
		found = append(found, risk{
			Name:   "lost-writes",
			Why:    "the server can lose writes unnoticed in a crash or a failover, so two members may lead, or a job may run twice",
			Remedy: "change the setting that the warning names",
		})
	}
	if t.caps.FailoverWait {
		found = append(found, risk{
			Name:   "old-primary",
			Why:    "if you promote a replica while the old primary still accepts writes, each server elects a leader",
			Remedy: "stop the old primary first, unless it cannot commit without a majority of the servers",
		})
	}
	return found
}

// putRisks prints the dangers that the tests of the rules cannot show.
func (v *verification) putRisks(s *strings.Builder) {
	if v.warning != "" {
		fmt.Fprintf(s, "warning: %s\n\n", cli.Plain(v.warning))
	}
	for _, r := range v.risks {
		fmt.Fprintf(s, "risk %s: %s\n%s\n\n", r.Name, r.Why, indented("remedy: "+r.Remedy))
	}
	if v.powerLoss != "" {
		fmt.Fprintf(s, "Lost in a power failure: %s.\n", v.powerLoss)
	}
	s.WriteString("This command cannot see every risk of two leaders or a double run; docs/guide/risks.md lists them all.\n\n")
}
