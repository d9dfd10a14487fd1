package inspect

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
)

// printJobNotes prints the notes below the job table: one line for each job that has a backlog, has lost a run or has missed one within
// the last period, for each replica that rejected a crontab reload, and for each difference between the replicas' crontabs.
func printJobNotes(w io.Writer, jobs []once.Job, period time.Duration) error {
	var missed, ofReplicas []string
	differing := map[string][]string{} // job names by difference; one changed variable affects a whole crontab
	for _, j := range jobs {
		if text := backlogText(j); text != "" {
			missed = append(missed, cli.Plain(j.Name)+": "+text)
		}
		if advice := snapshot.LostAdvice(j); advice != "" && j.Blocked == "" {
			missed = append(missed, cli.Plain(j.Name+": "+advice))
		}
		if snapshot.MissedWithin(j, period) && !j.Late {
			missed = append(missed, fmt.Sprintf("%s: the last missed time is %s: %s", cli.Plain(j.Name), moment(j.LastMissed), cli.Plain(j.WhyMissed(j.LastMissed))))
		}
		if j.Difference != "" {
			differing[j.Difference] = append(differing[j.Difference], j.Name)
		}
		for host, reason := range j.Refused {
			ofReplicas = append(ofReplicas, fmt.Sprintf("%s has refused a reload, and keeps its previous jobs: %s", cli.Plain(host), cli.Plain(reason)))
		}
	}
	for difference, names := range differing {
		ofReplicas = append(ofReplicas, fmt.Sprintf("%s: %s; unless this is a rollout, give all replicas one crontab", cli.NamesText(names, 3), cli.Plain(difference)))
	}
	slices.Sort(ofReplicas)
	for _, line := range append(missed, slices.Compact(ofReplicas)...) {
		if _, err := fmt.Fprintln(w, line); err != nil {
			return err
		}
	}
	return nil
}
