//go:build unix

package test

import (
	"encoding/json"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/cron"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

// replica starts a replica of the crontab "shop" from a file of its own, and waits until it has registered its job. Each replica has its own
// directory, because a file's name is part of a line's identity, and so must be the same on all of them.
func (w *world) replica(host, text string, flags ...string) *proc {
	w.t.Helper()
	testenv.Check(w.t, os.Mkdir(w.path(host), 0o700))
	w.write(host+"/crontab", text)
	p := w.command(args("cron", "crontab", "--name", "shop", "--host", host, "--ttl", keptTTL, flags)...).setenv("TIMES=" + w.path("times"))
	p.cmd.Dir = w.path(host)
	p.begin()
	w.jobOn(host)
	return p
}

// jobOn waits until a host is a replica of a job, and returns the job's name.
func (w *world) jobOn(host string) (name string) {
	w.t.Helper()
	testenv.Eventually(w.t, "a job on "+host, func() bool {
		for _, j := range w.storedJobs() {
			if j.Schedule != "" && slices.Contains(j.Replicas, host) {
				name = j.Name
			}
		}
		return name != ""
	})
	return name
}

// awaitRuns waits until the file "times" has n more times.
func (w *world) awaitRuns(n int) {
	w.t.Helper()
	n += len(w.timesIn("times"))
	testenv.Eventually(w.t, "more runs", func() bool { return len(w.timesIn("times")) >= n })
}

func TestAChangedLineRunsOnceBesideTheLastRelease(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	const line = `@every 1s echo $TENURE_SCHEDULED >>"$TIMES"`
	for change, lines := range map[string][2]string{
		"named":   {line, "# tenure: report\n" + line},
		"renamed": {"# tenure: draft\n" + line, "# tenure: report\n" + line},
		"edited":  {line, line + "; true"},
	} {
		for order, releases := range map[string][2]string{"upgrade": {"old", "new"}, "downgrade": {"new", "old"}} {
			t.Run(change+" in "+order, func(t *testing.T) {
				t.Parallel()
				u := newUpgrade(newWorld(t), releasedCommand(t, unnamedCrontabs))
				u.records() // creates the store
				first := u.as(releases[0]).replica("a", lines[0])
				u.awaitRuns(1)
				second := u.as(releases[1]).replica("b", lines[1])
				w, names := u.as("new"), []string{u.jobOn("a"), u.jobOn("b")}
				if names[0] == names[1] {
					t.Fatalf("both lines are the job %s", names[0])
				}
				var linked time.Time
				if order == "downgrade" { // the old release introduces the change, and runs it before anybody can know of it
					first.stderr.await(first, "the job replaces")
					linked = time.Now()
				}
				w.awaitRuns(4)
				for _, name := range names {
					w.expectSharedPause(name, names)
					w.awaitRuns(2)
				}
				first.stop(syscall.SIGTERM)
				w.awaitRuns(2)
				second.stop(syscall.SIGTERM)
				times := slices.DeleteFunc(w.timesIn("times"), linked.After)
				if len(slices.CompactFunc(slices.Clone(times), time.Time.Equal)) != len(times) {
					t.Errorf("a time has run twice: %v\n%s\n%s", times, first.stderr.String(), second.stderr.String())
				}
				w.expectSuccessesIn("times")
			})
		}
	}
}

// expectSharedPause pauses one of the jobs, checks that none of them runs, and lifts the pause under the same name.
func (w *world) expectSharedPause(name string, jobs []string) {
	w.t.Helper()
	awaitPaused := func(want bool) {
		for _, job := range jobs {
			w.awaitJob(job, "the same pause as "+name, func(j once.Job) bool { return j.Paused == want })
		}
	}
	w.do("pause", name, "--yes").expect(0)
	awaitPaused(true)
	since := time.Now()
	time.Sleep(2500 * time.Millisecond) // two scheduled times must pass without a run
	if times := w.timesIn("times"); slices.ContainsFunc(times, since.Before) {
		w.t.Errorf("%s is paused since %v, but there were runs for %v", name, since, times)
	}
	w.do("unpause", name).expect(0)
	awaitPaused(false)
}

// expectSuccessesIn fails if a job has recorded a success for a time that is not in the file.
func (w *world) expectSuccessesIn(file string) {
	w.t.Helper()
	times := w.timesIn(file)
	for _, j := range w.storedJobs() {
		for _, r := range j.Runs {
			if r.State == once.Done && !slices.ContainsFunc(times, r.At.Equal) {
				w.t.Errorf("%s has a success for %v, but the runs were %v", j.Name, r.At, times)
			}
		}
	}
}

func TestCronReportsTheRunOfAKilledReplicaAndDoesNotRepeatIt(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	// One scheduled time, so that no later run hides the loss. A busy guard may not end the session of a killed replica.
	at := time.Now().UTC().Add(8 * time.Second)
	w.crontab("CRON_TZ=UTC", "# tenure: n --catch-up", at.Format("5 4 15 2 1 * *")+" echo $TENURE_SCHEDULED >>times; echo works; exec sleep 1000")
	flags := []string{"--ttl", lastingTTL.String(), "--on-failure", `echo "alert: $TENURE_STATE: $TENURE_REASON."`}
	killed, others := either(t, w.cron(args("--host", "a", flags)...), w.cron(args("--host", "b", flags)...))
	killed.signal(syscall.SIGKILL)
	other := others[0]
	other.stdout.await(other, "alert: lost: ")
	other.printed(&other.stdout, "tenure jobs shop/n --run --again ", "--retry lost", "--ttl")
	w.do("jobs", "--check").expect(cli.ExitTrouble).matches(`shop/n .* lost`)
	other.stop(syscall.SIGTERM)
	if runs, alerts := w.timesIn("times"), strings.Count(other.stdout.String(), "alert: "); len(runs) != 1 || alerts != 1 {
		t.Errorf("got runs for %v and %d alerts, want one of each", runs, alerts)
	}
}

// A job's name is public. If it were the plain hash of the command, it would confirm a guess of the command's password.
func TestAnUnnamedLineGetsASaltedName(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	const command = " echo hunter2"
	plainName := func(w *world) string {
		w.crontab("@yearly" + command)
		var job cron.CheckJSON
		testenv.Check(w.t, json.Unmarshal([]byte(w.refuse("cron", "--check", "--json", w.path("crontab")).expect(0).stdout.String()), &job))
		return job.Job
	}
	t.Run("in a new store", func(t *testing.T) {
		t.Parallel()
		w, elsewhere := newWorld(t), newWorld(t)
		w.records() // creates the store
		elsewhere.records()
		a, b := w.replica("a", "@every 1s"+command, "--listen", "127.0.0.1:0"), w.replica("b", "@every 1s"+command)
		elsewhere.replica("a", "@every 1s"+command)
		name, plain := w.jobOn("a"), plainName(w)
		if !regexp.MustCompile(`^shop/echo-[0-9a-f]{8}$`).MatchString(name) || name == "shop/"+plain || name == elsewhere.jobOn("a") || name != w.jobOn("b") {
			t.Errorf("the job is %s on a, %s on b, and %s in another store; its plain name is %s", name, w.jobOn("b"), elsewhere.jobOn("a"), plain)
		}
		b.stop(syscall.SIGTERM)
		testenv.Eventually(t, "the job's metrics", func() bool {
			_, page := a.site().ask(http.MethodGet, "/metrics")
			if strings.Contains(page, plain) {
				t.Fatalf("the metrics contain %s:\n%s", plain, page)
			}
			return strings.Contains(page, name)
		})
		a.stop(syscall.SIGTERM)
		w.replica("c", "@monthly"+command)
		if got := w.jobOn("c"); got != name {
			t.Errorf("with another schedule, %s has become %s", name, got)
		}
	})
	t.Run("unless 0.11.0 has stored it", func(t *testing.T) {
		t.Parallel()
		u := newUpgrade(newWorld(t), releasedCommand(t, unnamedCrontabs))
		u.records() // creates the store
		u.as("old").replica("a", "@yearly"+command).stop(syscall.SIGTERM)
		u.as("new").replica("b", "@yearly"+command)
		if got, want := u.jobOn("b"), "shop/"+plainName(u.world); got != want {
			t.Errorf("the job %s has become %s", want, got)
		}
	})
}
