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

// namer returns the function that names a task's new job. If the store has no epoch yet, it chooses the one that the next commit writes.
func (g *reconciler) namer(h *header) func(Task) string {
	salt, salted := h.nextEpoch(), g.opts.private.SaltedName
	return func(t Task) string {
		if t.Source.ID != "" && salted != nil {
			t.Name = salted(t.Name, salt)
		}
		return scoped(g.opts.Scope, t.Name)
	}
}

// taskKey identifies a task across calls of Set.
type taskKey struct{ name, id string }

// chooser matches each of a scheduler's tasks to a distinct job. A job's name can differ from its task's name, because a task keeps its job
// and history when it moves into a scope. The same holds when a task with a Source.ID is renamed.
type chooser struct {
	scope  string
	stored map[string]*jobKeys
	open   []Task          // tasks that have no job yet
	chosen map[string]Task // matched tasks, by job name
}

// chooseJobs picks a job for each task, and returns the tasks by job name. The map stored holds the jobs in the store, and the map before
// holds this scheduler's previous choice, and newName returns the name for a task's new job.
// The rules below are in order of priority: each is tried on all remaining tasks before the next.
func chooseJobs(tasks []Task, scope string, stored map[string]*jobKeys, before map[string]Task, newName func(Task) string) map[string]Task {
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
	ofName := func(t Task) []string { return []string{newName(t), scoped(scope, t.Name), t.Name} }
	sameDigest := func(t Task, job string) bool { return stored[job].origin.Digest == t.Source.Digest }

	// Tasks that the user named explicitly come first, so that no other task can take their names.
	c.assign(ofName, func(t Task, job string) bool { return t.Source.ID == "" && (scope == "" || c.inScope(t, job)) })
	// Next, match by Source.ID. Identical crontab lines share an ID, so they are paired by digest first, and then in file order.
	c.assign(ofID, func(t Task, job string) bool { return c.inScope(t, job) && sameDigest(t, job) })
	c.assign(ofID, c.inScope)
	// Next, keep the previous choice, even if the store has lost that job.
	c.assign(func(t Task) []string { return former[taskKey{t.Name, t.Source.ID}] }, func(t Task, job string) bool {
		return stored[job] == nil || c.inScope(t, job)
	})
	if scope == "" { // mid-rollout, a scoped replica may have adopted this task's job; keep sharing it
		c.assign(ofID, func(t Task, job string) bool {
			return sameDigest(t, job) && !strings.HasPrefix(job, stored[job].origin.Scope+"/")
		})
	} else {
		c.assign(ofName, c.inScope)
		c.assign(ofID, c.adoptable)
		c.assign(ofName, c.adoptable)
	}
	// Otherwise create a job. Its name gets a numeric suffix only if another task or scope already uses it.
	for n := 0; len(c.open) > 0; n++ {
		c.assign(func(t Task) []string {
			if n == 0 {
				return []string{newName(t)}
			}
			return []string{fmt.Sprintf("%s-%d", newName(t), n+1)}
		}, func(t Task, job string) bool {
			unowned := stored[job] == nil || stored[job].origin.Scope == ""
			return scope == "" || unowned || c.inScope(t, job)
		})
	}
	return c.chosen
}

// assign gives each unmatched task the first of its candidate jobs that is not taken and for which the function fits returns true.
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

// adoptable reports whether the task may adopt the job into its scope. The job must exist and have no scope. If it has a digest, that must
// equal the task's.
func (c *chooser) adoptable(t Task, job string) bool {
	k := c.stored[job]
	if k == nil || k.origin.Scope != "" {
		return false
	}
	return k.origin.Digest == "" || k.origin.Digest == t.Source.Digest
}
