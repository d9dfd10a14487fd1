package snapshot

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// drainsTimeout is the timeout for ReadDrains, SetMembers and SetPauseTimes.
const drainsTimeout = 10 * time.Second

// Drain is an operator's request, made with "tenure drain", to take a member or host out of service. It is also used directly in JSON
// output.
type Drain struct {
	Name string `json:"name"` // a member, a host that runs jobs, or a whole host
	Host bool   `json:"host"` // issued with --host
	ReasonJSON
	Since   time.Time `json:"since,omitzero"`    // zero if the drain was stored without it
	Members []string  `json:"members,omitempty"` // running members that it applies to
	Jobs    []string  `json:"jobs,omitempty"`    // jobs that have a replica on that host, or last ran there
	Undrain string    `json:"undrain"`           // the command that ends the drain
}

// Idle reports whether the drain applies to no known running member or job.
func (d Drain) Idle() bool { return len(d.Members)+len(d.Jobs) == 0 }

// UndrainLine returns the command that ends the drain of a member, or of a whole host.
func UndrainLine(drained string, host bool) string {
	if host {
		return "tenure undrain --host " + name.ForShell(drained)
	}
	return name.Command("tenure undrain", drained)
}

// ReadDrains returns a store's drains, sorted by name, without setting their Jobs. Member drains that resulted from a host's drain are
// merged into the host's drain. ReadDrains makes one request, and a second if there are any drains.
func ReadDrains(ctx context.Context, st store.Store) ([]Drain, error) {
	ctx, cancel := context.WithTimeout(ctx, drainsTimeout)
	defer cancel()
	orders, err := st.List(ctx, store.Prefix(keyspace.DrainPrefix))
	if err != nil || len(orders.Entries) == 0 {
		return nil, err
	}
	members, err := st.List(ctx, store.Prefix(keyspace.MembersPrefix))
	if err != nil {
		return nil, err
	}
	obeying := map[string][]string{} // the running members, by the name of each drain that applies to them
	for _, e := range members.Entries {
		id := keyspace.Unescape(strings.TrimPrefix(e.Key, keyspace.MembersPrefix))
		for _, drained := range []string{id, keyspace.ReplicaOf(id)} {
			obeying[drained] = append(obeying[drained], id)
		}
	}
	var all []Drain
	places := map[string]int{} // maps an undrain command to its index in all
	for _, e := range orders.Entries {
		order, _ := keyspace.DecodeControl(e.Value) // a drain applies even if its record cannot be decoded
		id := keyspace.Unescape(strings.TrimPrefix(e.Key, keyspace.DrainPrefix))
		host, ofHost := strings.CutPrefix(e.Key, keyspace.HostDrainKey(""))
		if ofHost {
			order.Host = keyspace.Unescape(host)
		}
		d := Drain{Name: cmp.Or(order.Host, id), Host: order.Host != "", ReasonJSON: NewReasonJSON(tenure.Reason(order.Order)), Since: order.Since}
		d.Undrain = UndrainLine(d.Name, d.Host)
		i, listed := places[d.Undrain]
		if !listed {
			i = len(all)
			places[d.Undrain], all = i, append(all, d)
		}
		if ofHost {
			all[i].ReasonJSON, all[i].Since = d.ReasonJSON, d.Since // repeating a host drain updates only the host's entry
		} else {
			all[i].Members = append(all[i].Members, obeying[id]...)
		}
	}
	slices.SortStableFunc(all, func(a, b Drain) int { return name.Compare(a.Name, b.Name) })
	return all, nil
}

// withJobs returns a copy of drains with each drain's Jobs filled in.
func withJobs(drains []Drain, jobs []once.Job) []Drain {
	drains = slices.Clone(drains)
	for i, d := range drains {
		for _, j := range jobs {
			if slices.Contains(j.Replicas, d.Name) || j.Last != nil && j.Last.Host == d.Name {
				drains[i].Jobs = append(drains[i].Jobs, j.Name)
			}
		}
	}
	return drains
}

// obeys reports whether d applies to one of the entry's candidates, or to a host of its job.
func (e *Entry) obeys(d Drain) bool {
	return slices.Contains(d.Jobs, e.Election) ||
		slices.ContainsFunc(e.Candidates, func(c tenure.Candidate) bool { return slices.Contains(d.Members, c.Member) })
}

// setDrains adds to e.Drains the drains that apply to the entry.
func (e *Entry) setDrains(all []Drain) {
	for _, d := range all {
		if e.obeys(d) {
			e.Drains = append(e.Drains, d)
		}
	}
}

// completeDrains reads the drains for an entry that is shown on its own. It includes drains that match no running member or job, because
// their stopped members may belong to this election.
func (e *Entry) completeDrains(ctx context.Context, st store.Store) error {
	all, err := ReadDrains(ctx, st)
	if len(all) == 0 {
		return err
	}
	jobs, err := ListJobs(ctx, st, nil)
	e.Drains = slices.DeleteFunc(withJobs(all, jobs), func(d Drain) bool { return !d.Idle() && !e.obeys(d) })
	if Readable(err) {
		return nil // a corrupt job is reported when that job is read
	}
	return err
}
