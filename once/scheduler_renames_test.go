package once_test

import (
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
)

// A task is "NAME ID DIGEST". An unnamed crontab line has both, a named line has only a digest, and a typical Go task has neither.
func TestANewJobWarnsIfItMayReplaceAnother(t *testing.T) {
	const (
		reload  = iota // the old replica gets the new tasks
		restart        // the old replica stops before the new one starts
		rollout        // the old replica keeps running
		gap            // like reload, but the old replica has no tasks for a while
	)
	const samePaused, gone, twice = `same command as the paused job "`, `does not have the paused job "`, `which host "a" still runs`
	for name, c := range map[string]struct {
		how                int
		oldScope, newScope string
		before, after      string // tasks, separated by commas
		paused             string // jobs, separated by spaces
		want               string // a part of the only warning; empty for no warning
	}{
		"line gets a name":           {how: rollout, before: "php x 1", after: "tick  1", want: `"php", ` + twice},
		"line loses its name":        {how: rollout, before: "tick  1", after: "php x 1", want: `"tick", ` + twice},
		"renamed in a scope":         {how: rollout, oldScope: "s", newScope: "s", before: "tick  1", after: "tock  1", want: `"s/tick", ` + twice},
		"paused line gets a name":    {how: restart, before: "php x 1", after: "tick  1", paused: "php", want: samePaused + "php"},
		"paused in a rollout":        {how: rollout, before: "php x 1", after: "tick  1", paused: "php", want: samePaused + "php"},
		"paused and retired":         {how: gap, before: "php x 1", after: "tick  1", paused: "php", want: samePaused + "php"},
		"paused in another scope":    {how: restart, oldScope: "s", newScope: "t", before: "tick  1", after: "tick  1", paused: "s/tick", want: samePaused + "s/tick"},
		"paused line is edited":      {how: restart, oldScope: "s", newScope: "s", before: "php x 1", after: "sh y 2", paused: "s/php", want: gone + "s/php"},
		"paused Go task, by Set":     {how: reload, before: "tick  ", after: "tock  ", paused: "tick", want: gone + "tick"},
		"paused Go task, in a scope": {how: rollout, oldScope: "s", newScope: "s", before: "tick  ", after: "tock  ", paused: "s/tick", want: gone + "s/tick"},

		"line gets its generated name": {how: rollout, oldScope: "s", newScope: "s", before: "php x 1", after: "php  1", paused: "s/php"},
		"only replica reloads":         {how: reload, before: "php x 1", after: "tick  1"},
		"only replica restarts":        {how: restart, before: "php x 1", after: "tick  1"},
		"job is added":                 {how: rollout, oldScope: "s", newScope: "s", before: "tick  1", after: "tick  1,tock  2", paused: "s/tick"},
		"same command is added":        {how: rollout, before: "tick  1", after: "tick  1,tock  1"},
		"Go task is replaced":          {how: rollout, oldScope: "s", newScope: "s", before: "tick  ", after: "tock  "},
		"paused job is removed":        {how: reload, before: "tick  1,tock  2", after: "tock  2", paused: "tick"},
		"paused job retired earlier":   {how: gap, oldScope: "s", newScope: "s", before: "tick  1", after: "tock  2", paused: "s/tick"},
		"unrelated job is paused":      {how: rollout, before: "tick  1", after: "tock  2", paused: "tick"},
		"neighbor's job is paused":     {how: rollout, oldScope: "s", newScope: "t", before: "tick  1", after: "tock  2", paused: "s/tick"},
		"neighbor has the same line":   {how: rollout, oldScope: "s", newScope: "t", before: "tick  1", after: "tick  1"},
		"new job is paused too":        {how: rollout, before: "tick  1", after: "tock  1", paused: "tick tock"},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				a := f.app("a", c.oldScope, strings.Split(c.before, ",")...)
				pass(time.Minute)
				for job := range strings.FieldsSeq(c.paused) {
					noError(t, tenure.NewView(f.st, job).Pause(t.Context(), tenure.Reason{}))
				}
				after := strings.Split(c.after, ",")
				switch c.how {
				case restart:
					a.stop()
				case gap:
					a.set()
				}
				pass(time.Minute)
				if c.how == reload || c.how == gap {
					a.set(after...)
				} else {
					f.app("b", c.newScope, after...)
				}
				pass(time.Minute)
				f.app("c", c.newScope, after...) // the job exists by now, so later starts are silent
				pass(time.Minute)
				f.expectWarning(c.want)
			})
		})
	}
}

func TestARevivedJobWarnsIfItMayReplaceAnother(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.app("a", "", "tick  1")
		f.expectJobs("tick[a]")
		a.set("tock  1")
		f.expectJobs("tick[]- tock[a]")
		f.app("b", "", "tick  1")
		f.expectJobs("tick[b] tock[a]")
		f.expectWarning(`"tock", which host "a" still runs`)
	})
}

func TestACopyDoesNotWarnWhenTheStoreLosesItsJob(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		b := f.app("b", "", "copy  1")
		f.expectJobs("copy[b]")
		f.app("a", "", "php x 1") // this replica creates the second job, and warns
		f.expectJobs("copy[b] php[a]")
		noError(t, once.Delete(t.Context(), f.st, "copy"))
		b.set("copy  1")
		f.expectJobs("copy[b] php[a]")
		f.expectWarning(`the new job "php"`)
	})
}

// expectWarning checks that the apps have warned exactly once, with a text that contains part. If part is empty, it expects no warning.
func (f *fleet) expectWarning(part string) {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.warnings) != min(len(part), 1) || !strings.Contains(strings.Join(f.warnings, ""), part) {
		f.t.Errorf("warnings %q, want %q", f.warnings, part)
	}
}
