package diagnose

import (
	"fmt"
	"slices"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/store/storeurl"
)

// risk is a way to get two leaders although the store keeps every rule.
type risk struct {
	Name   string `json:"name"`
	Why    string `json:"why"`
	Remedy string `json:"remedy"`
}

// oldPrimary names the risk that a server has only with standbys. The store does not tell whether there are any.
const oldPrimary = "old-primary"

// The risks that readDurability finds.
const (
	unsyncedWrites    = "unsynced-writes"
	unknownDurability = "unknown-durability"
)

// isNote reports whether verify cannot tell if the risk applies. No setting would remove a note, so it changes no verdict.
func (r risk) isNote() bool { return r.Name == oldPrimary || r.Name == unknownDurability }

func (v *verification) hasRisk(name string) bool {
	return slices.ContainsFunc(v.risks, func(r risk) bool { return r.Name == name })
}

// risks returns the risks that follow from the URL, the capabilities and the durability. The driver's warning is free text, so it is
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
	if t.durability.risk.Name != "" {
		found = append(found, t.durability.risk)
	}
	if t.caps.FailoverWait {
		found = append(found, risk{
			Name:   oldPrimary,
			Why:    "if you promote a standby while the old primary still accepts writes, each server elects a leader",
			Remedy: "stop the old primary first, unless it cannot commit without a majority of the servers",
		})
	}
	return found
}

// riskLines returns the dangers that the tests of the rules cannot show.
func (v *verification) riskLines() (lines []string) {
	if v.warning != "" {
		lines = cli.Wrap("Warning: ", cli.Plain(v.warning))
	}
	for _, r := range v.risks {
		head := "Risk: "
		if r.isNote() {
			head = "Note: "
		}
		lines = append(lines, cli.Wrap(head, fmt.Sprintf("%s (%s). Remedy: %s.", cli.OneLine(r.Why), r.Name, r.Remedy))...)
	}
	if v.powerLoss != "" {
		lines = append(lines, cli.Wrap("", "Lost in a power failure: "+v.powerLoss+".")...)
	}
	return lines
}
