package pods

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/measured"
)

const (
	oneAtATime = "A pod begins only after the last one has stopped, or after a killed container has restarted and ended its old lease."
	onTrial    = "A release must lead to prove itself, and the old one stops for that. A hanging release leads for `--check-start`, by default a minute."
)

const outage = 20 * time.Second

// An event happens to one Deployment, or to a part of the cluster. It returns when the Deployment should have recovered.
type event struct {
	name    string
	small   bool
	prepare func(team)
	happen  func(team)
	cluster func(*testing.T)
	starts  int    // of the work, with Tenure
	promise string // why the pause is much longer with Tenure
}

var events = []event{
	{name: "a good rollout", happen: rollOut, starts: 1},
	{name: "the same, with limits of 100m and 64 MiB", small: true, happen: rollOut, starts: 1},
	{name: "a release that exits", happen: func(m team) { stall(m, "exits") }, starts: 1},
	{name: "a release that hangs", happen: func(m team) { stall(m, "hangs") }, starts: 1, promise: onTrial},
	{name: "`rollout undo` of a good release", prepare: rollOut, happen: undo, starts: 1},
	{name: "`rollout undo` of a stalled release", prepare: func(m team) { stall(m, "exits") }, happen: undo},
	{name: "the working pod is evicted", happen: evict, starts: 1},
	{name: "the program runs out of memory", happen: eatMemory, starts: 1},
	{name: "its whole container is killed", happen: killLeader, starts: 1},
	{name: "the kubelet restarts for 20 s", cluster: restartKubelet},
	{name: "the API server restarts for 20 s", cluster: restartAPI},
}

// cgroups returns the version of the machine's cgroups.
func cgroups() string {
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		return "v2"
	}
	return "v1"
}

func rollOut(m team) {
	m.release("next")
	m.awaitRelease("next")
}

func undo(m team) {
	m.kubectl("rollout", "undo", "deployment/app")
	m.awaitRelease("good")
}

// stall rolls out a broken release. The old pods must all stay, and one of them must work.
func stall(m team, variant string) {
	first, old := m.working(), m.pods("app")
	m.release(variant)
	if m.Tenure {
		m.awaitSuccessor(first)
	}
	m.await("the new pod has started", func() bool {
		pods := m.pods("app")
		return len(pods) > len(old) && !slices.ContainsFunc(pods, func(p pod) bool {
			return len(p.Status.ContainerStatuses) == 0 || p.Status.ContainerStatuses[0].ContainerID == ""
		})
	})
	time.Sleep(settle) // the rollout must not go on
	if m.rolledOut("app") {
		m.t.Error("the broken release is rolled out")
	}
	for _, p := range old {
		if now := m.pod(p.Metadata.Name); now.Metadata.DeletionTimestamp != "" || !now.Status.ContainerStatuses[0].Ready {
			m.t.Errorf("the old pod %s is deleted or not ready", p.Metadata.Name)
		}
	}
	if got := m.working().variant; got != first.variant {
		m.t.Errorf("the release %q works, want %q", got, first.variant)
	}
}

// strike harms the working pod, and waits until the Deployment has recovered.
func strike(m team, harm func(pod string)) {
	first := m.working()
	harm(first.pod)
	m.awaitSuccessor(first)
	m.awaitRollout("app")
}

func evict(m team) {
	strike(m, func(pod string) {
		m.call(http.MethodPost, "/api/v1/NS/pods/"+pod+"/eviction", fmt.Sprintf(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}`, pod), nil)
	})
}

func killLeader(m team) { strike(m, m.kill) }

func eatMemory(m team) {
	strike(m, func(pod string) {
		get("http://" + m.pod(pod).Status.PodIP + ":8080/eat")
		m.await("the kubelet reports the lack of memory", func() bool {
			end := m.pod(pod).Status.ContainerStatuses[0].LastState.Terminated
			return end != nil && end.Reason == "OOMKilled"
		})
	})
}

func restartKubelet(t *testing.T) {
	run(t, "./cluster", "stop", "kubelet")
	time.Sleep(outage) // the event
	run(t, "./cluster", "start", "kubelet")
}

// The new server starts at once, and the pods are kept from it. So the outage has the same length on a busy machine.
func restartAPI(t *testing.T) {
	refuse := func(verb string) {
		run(t, "./cluster", "in", "iptables", "-w", verb, "INPUT", "-i", "pods", "-p", "tcp", "--dport", "6443", "-j", "REJECT", "--reject-with", "tcp-reset")
	}
	refuse("-I")
	defer refuse("-D")
	end := time.Now().Add(outage)
	run(t, "./cluster", "stop", "api")
	run(t, "./cluster", "start", "api")
	if late := time.Since(end); late > 0 {
		t.Errorf("the API server has started %v too late", late)
	}
	time.Sleep(time.Until(end)) // the event
}

// TestOrdinaryDays lets each event happen to a Deployment under the component, and to a plain one.
func TestOrdinaryDays(t *testing.T) {
	needCluster(t)
	harms := make([][2]*harm, len(events)) // with Tenure, and without
	// watch returns a function that judges the time since the call.
	watch := func(m team, i, side int) func() {
		first := m.working()
		return func() {
			m.working()
			if m.Tenure {
				m.expect(first, events[i].starts)
			}
			h := m.work().since(first)
			harms[i][side] = &h
			m.t.Logf("%d new starts: %s", h.starts, measured.Describe(h.lines()))
		}
	}
	t.Run("deployment", func(t *testing.T) {
		for side, name := range []string{"tenure", "plain"} {
			for i, e := range events {
				if e.happen == nil {
					continue
				}
				t.Run(e.name+"/"+name, func(t *testing.T) {
					t.Parallel()
					m := newTeam(t, setup{Tenure: side == 0, Small: e.small})
					if e.prepare != nil {
						e.prepare(m)
					}
					judge := watch(m, i, side)
					e.happen(m)
					time.Sleep(settle) // late harm counts too
					judge()
				})
			}
		}
	})
	atLoad := load(t)
	for i, e := range events {
		if e.cluster == nil {
			continue
		}
		t.Run("cluster/"+e.name, func(t *testing.T) {
			teams := []team{newTeam(t, setup{Tenure: true}), newTeam(t, setup{})}
			for side, m := range teams {
				defer watch(m, i, side)()
			}
			e.cluster(t)
			time.Sleep(settle) // late harm counts too
			for _, m := range teams {
				m.awaitRollout("app")
			}
		})
	}

	var rows [][]measured.Pair
	for i, e := range events {
		with, plain := harms[i][0], harms[i][1]
		if with == nil || plain == nil {
			continue // it has failed, or -run has left it out
		}
		pair := measured.Pair{Event: e.name, Subject: "two replicas with Tenure", RivalName: "one plain replica", Tenure: with.lines(), Rival: plain.lines()}
		if with.pause.Round(100*time.Millisecond) > plain.pause.Round(100*time.Millisecond) {
			h := &pair.Tenure[0]
			h.Worse, h.Promise, h.Reason = with.pause > plain.pause+measured.Slack, e.promise, oneAtATime
		}
		rows = append(rows, []measured.Pair{pair})
	}
	if len(rows) == 0 {
		return
	}
	var v measured.Verdict
	v.AddTable(rows)
	if len(v.Faults) > 0 {
		t.Errorf("a Deployment is worse with Tenure:\n%s", strings.Join(v.Faults, "\n"))
	}
	version := strings.TrimSpace(run(t, "kubelet", "--version"))
	publish(t, "ordinary-pods", len(rows) == len(events), fmt.Sprintf("%s\n*Each cell once, with %s and cgroups %s, %s.\n%s.*\n",
		v.Markdown(), version, cgroups(), atLoad, measured.Origin(t)))
}

func (h harm) lines() (lines []measured.Harm) {
	if h.pause > 0 {
		lines = append(lines, measured.Harm{Text: "no work for " + seconds(h.pause)})
	}
	if h.overlap > 0 {
		lines = append(lines, measured.Harm{Text: "two at once for " + seconds(h.overlap)})
	}
	return lines
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// load describes the machine's load in the last five minutes.
func load(t *testing.T) string {
	text, err := os.ReadFile("/proc/loadavg")
	testenv.Check(t, err)
	n, err := strconv.ParseFloat(strings.Fields(string(text))[1], 64)
	testenv.Check(t, err)
	return fmt.Sprintf("at a load of %.0f", n)
}

// publish logs a table. Only a complete one of a test that has passed gets into the page.
func publish(t *testing.T, name string, complete bool, table string) {
	t.Log("\n" + table)
	if *page != "" && complete && !t.Failed() {
		testenv.Check(t, measured.Rewrite(*page, name, table))
	}
}
