package once

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

func scoped(scope, name string) string {
	if scope == "" {
		return name
	}
	return scope + "/" + name
}

// taskKey recognizes a task in a later Set.
type taskKey struct{ name, id string }

// chooser gives each task of one scheduler a job of its own.
type chooser struct {
	scope  string
	stored map[string]*jobKeys
	open   []Task          // without a job so far
	chosen map[string]Task // by job
}

// chooseJobs returns the tasks by their jobs. stored has the jobs of the store, and before the last choice of this
// scheduler. Each rule goes through all tasks before the next one does.
func chooseJobs(tasks []Task, scope string, stored map[string]*jobKeys, before map[string]Task) map[string]Task {
	c := &chooser{scope: scope, stored: stored, open: slices.Clone(tasks), chosen: map[string]Task{}}
	byID, former := map[string][]string{}, map[taskKey][]string{}
	for _, job := range slices.SortedFunc(maps.Keys(stored), func(a, b string) int {
		x, y := stored[a].origin, stored[b].origin
		return cmp.Or(strings.Compare(x.File, y.File), cmp.Compare(x.Line, y.Line), strings.Compare(a, b))
	}) {
		if k := stored[job]; k.origin.ID != "" && !k.isRetired() {
			byID[k.origin.ID] = append(byID[k.origin.ID], job)
		}
	}
	for job, t := range before {
		former[taskKey{t.Name, t.Source.ID}] = []string{job}
	}
	ofID := func(t Task) []string { return byID[t.Source.ID] }
	ofName := func(t Task) []string { return []string{scoped(scope, t.Name), t.Name} }
	sameDigest := func(t Task, job string) bool { return stored[job].origin.Digest == t.Source.Digest }

	// Tasks that the user has named come first, so that no other task takes their names.
	c.assign(ofName, func(t Task, job string) bool { return t.Source.ID == "" && (scope == "" || c.inScope(t, job)) })
	// The job with the same ID. Identical lines pair up by their digests, and then in order.
	c.assign(ofID, func(t Task, job string) bool { return c.inScope(t, job) && sameDigest(t, job) })
	c.assign(ofID, c.inScope)
	// The last choice, which the store may have forgotten.
	c.assign(func(t Task) []string { return former[taskKey{t.Name, t.Source.ID}] }, func(t Task, job string) bool {
		return stored[job] == nil || c.inScope(t, job)
	})
	if scope == "" { // the job that the same line has taken into a scope, in a rollout that is not over
		c.assign(ofID, func(t Task, job string) bool {
			return sameDigest(t, job) && !strings.HasPrefix(job, stored[job].origin.Scope+"/")
		})
	} else {
		c.assign(ofName, c.inScope)
		c.assign(ofID, c.adoptable)
		c.assign(ofName, c.adoptable)
	}
	// A new job. It gets a suffix only if another task or scope has the name.
	for n := 0; len(c.open) > 0; n++ {
		c.assign(func(t Task) []string {
			if n == 0 {
				return []string{scoped(scope, t.Name)}
			}
			return []string{fmt.Sprintf("%s-%d", scoped(scope, t.Name), n+1)}
		}, func(t Task, job string) bool {
			unowned := stored[job] == nil || stored[job].origin.Scope == ""
			return scope == "" || unowned || c.inScope(t, job)
		})
	}
	return c.chosen
}

// assign gives each open task the first of its candidates that is free and fits.
func (c *chooser) assign(candidates func(Task) []string, fits func(Task, string) bool) {
	c.open = slices.DeleteFunc(c.open, func(t Task) bool {
		for _, job := range candidates(t) {
			if _, taken := c.chosen[job]; !taken && fits(t, job) {
				c.chosen[job] = t
				return true
			}
		}
		return false
	})
}

func (c *chooser) inScope(_ Task, job string) bool {
	return c.stored[job] != nil && c.stored[job].origin.Scope == c.scope
}

// adoptable reports whether a job exists without a scope, and does the task's work as far as the store tells.
func (c *chooser) adoptable(t Task, job string) bool {
	k := c.stored[job]
	if k == nil || k.origin.Scope != "" {
		return false
	}
	return k.origin.Digest == "" || k.origin.Digest == t.Source.Digest
}
