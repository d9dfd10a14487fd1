package test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// labeling starts a member that labels its pod.
func (p *simPod) labeling(args ...string) *proc {
	p.t.Helper()
	return p.container(append([]string{"run", "e", "--id", p.name, "--ttl", keptTTL, "--pod-label", "role=leader"}, args...)...).begin()
}

func (s *podSpace) labeled() (names []string) {
	s.t.Helper()
	var pods struct {
		Items []struct{ Metadata struct{ Name string } }
	}
	testenv.Check(s.t, json.Unmarshal([]byte(s.call(http.MethodGet, "/api/v1/namespaces/"+s.name+"/pods?labelSelector=role=leader", "")), &pods))
	for _, pod := range pods.Items {
		names = append(names, pod.Metadata.Name)
	}
	return names
}

func (s *podSpace) awaitLabelOn(names ...string) {
	s.t.Helper()
	testenv.Eventually(s.t, fmt.Sprintf("the label is on %q", names), func() bool { return slices.Equal(s.labeled(), names) })
}

// readyz returns a flag for --listen, and a function that waits until /readyz fails with a text, or succeeds if that is empty.
func readyz(t *testing.T) (flag string, await func(text string)) {
	ports, err := testenv.FreePorts(1)
	testenv.Check(t, err)
	address := testenv.Address(ports[0])
	return "--listen=" + address, func(text string) {
		t.Helper()
		testenv.Eventually(t, fmt.Sprintf("/readyz says %q", text), func() bool {
			_, err := testenv.Request{Method: http.MethodGet, URL: "http://" + address + "/readyz"}.Do(t.Context())
			return (err == nil) == (text == "") && strings.Contains(fmt.Sprint(err), text)
		})
	}
}

func labelFollowsTheService(t *testing.T, s *podSpace) {
	s.bind("r", s.name, "app", labelRule)
	listen, awaitReadyz := readyz(t)
	a := s.pod("a", "app", "").labeling(listen, "--grace=1h", "--check-start=1h", "--check-cmd", "test -e "+s.path("serves"), "--",
		"sh", "-c", "trap '' TERM; until test -e "+s.path("stopped")+"; do sleep 0.05; done")
	a.stderr.await(a, "elected, token")
	awaitReadyz("")
	if names := s.labeled(); len(names) > 0 {
		t.Errorf("%q has the label before its check has passed", names)
	}
	testenv.Check(t, os.WriteFile(s.path("serves"), nil, 0o600))
	s.awaitLabelOn("a")

	b := s.pod("b", "app", "").labeling("--", "sleep", "1000")
	s.awaitCandidate("b")
	transfer := s.start("transfer", "e", "--to", "b", "--yes")
	s.awaitLabelOn() // while CMD still stops
	testenv.Check(t, os.WriteFile(s.path("stopped"), nil, 0o600))
	s.awaitLabelOn("b")
	transfer.wait()

	a.signal(syscall.SIGTERM)
	a.wait()
	b.signal(syscall.SIGTERM)
	b.wait()
	if names := s.labeled(); len(names) > 0 || count(a, "pod-label")+count(b, "pod-label") > 0 {
		t.Errorf("after the exit, the label is on %q; the logs:\n%s%s", names, a.stderr.String(), b.stderr.String())
	}
}

func labelLeavesALostLeader(_ *testing.T, s *podSpace) {
	s.bind("r", s.name, "app", labelRule)
	podA, podB := s.pod("a", "app", ""), s.pod("b", "app", "")
	a := podA.labeling("--", "sleep", "1000")
	s.awaitLabelOn("a")
	a.vanish()
	s.expire("a")
	a = podA.labeling("--store=etcd://127.0.0.1:1", "--", "sleep", "1000") // the container starts again, and never joins
	s.awaitLabelOn()
	a.signal(syscall.SIGTERM)
	a.wait()

	a = podA.labeling("--", "sleep", "1000")
	s.awaitLabelOn("a")
	b := podB.labeling("--check-cmd=false", "--check-start=1h", "--", "sleep", "1000")
	s.awaitCandidate("b")
	stopUnlocked(a)
	s.expire("a")
	s.awaitLabelOn() // although b never serves
	a.signal(syscall.SIGCONT)
	b.signal(syscall.SIGTERM)
	s.awaitLabelOn("a")

	s.do("pause", "e", "--yes").expect(0)
	s.expire("a")
	s.awaitLabelOn() // a loss without a successor
}

func labelOutlastsAnOutage(t *testing.T, s *podSpace) {
	s.bind("r", s.name, "app", labelRule)
	podA, podB := s.pod("a", "app", ""), s.pod("b", "app", "")
	proxy := podA.throughProxy()
	podB.api = podA.api
	listen, awaitReadyz := readyz(t)
	a := podA.labeling(listen, "--", "sleep", "1000")
	s.awaitLabelOn("a")

	proxy.Cut()
	b := podB.labeling("--", "sh", "-c", "echo works; exec sleep 1000")
	s.awaitCandidate("b")
	s.do("transfer", "e", "--to", "b", "--yes").expect(0)
	b.stdout.await(b, "works")
	a.stderr.await(a, "--pod-label: ")
	b.stderr.await(b, "not ready: --pod-label: ")
	awaitReadyz("")

	proxy.Heal()
	s.awaitLabelOn("b")
	for _, p := range []*proc{a, b} {
		p.stderr.await(p, "--pod-label works again")
		if count(p, "--pod-label: ") != 1 {
			t.Errorf("want one line about the failure:\n%s", p.stderr.String())
		}
	}
}

func labelNeedsItsRights(t *testing.T, s *podSpace) {
	listen, awaitReadyz := readyz(t)
	a := s.pod("a", "app", "").labeling(listen, "--", "sh", "-c", "echo works; exec sleep 1000")
	a.stdout.await(a, "works")
	awaitReadyz("verbs: [list, patch]")
	s.bind("list", s.name, "app", strings.Replace(labelRule, `, "patch"`, "", 1))
	awaitReadyz("cannot patch")
	s.bind("patch", s.name, "app", strings.Replace(labelRule, `"list", `, "", 1))
	awaitReadyz("")
	s.awaitLabelOn("a")
	if count(a, "not ready") != 2 {
		t.Errorf("want one line for each missing right:\n%s", a.stderr.String())
	}
	t.Log(a.stderr.String())
}

func labelIsRefused(t *testing.T, s *podSpace) {
	s.bind("r", s.name, "app", labelRule)
	listen, awaitReadyz := readyz(t)
	selected := s.pod("selected", "app", `"role": "leader"`).labeling(listen, "--", "sleep", "1000")
	awaitReadyz("choose a key that neither the template")
	selected.signal(syscall.SIGTERM)
	selected.wait()
	t.Log(selected.stderr.String())

	pod := s.pod("a", "app", "")
	line := func(args ...string) *proc {
		return pod.container(slices.Concat([]string{"run", "e"}, args, []string{"--", "sleep", "1000"})...)
	}
	line("--pod-label=role=leader").begin()
	s.awaitLabelOn("a", "selected") // its ReplicaSet would replace a pod without the label
	line("--pod-label=role=leader").setenv("POD_NAME=node-1").begin().warns(`no such pod: "node-1"`, "set POD_NAME")

	line("--pod-label=role").refuses("want KEY=VALUE")
	line("--pod-label=a b=c").refuses(`invalid label "a b"="c"`)
	line("--pod-label=a=b", "--shards=2").refuses("does not work with slots or shards", "--endpoint")
	line("--pod-label=a=b", "--slots=2").refuses("does not work with slots or shards")
	line("--pod-label=a=b").unsetenv("KUBERNETES_SERVICE_HOST").refuses("needs a pod of Kubernetes", "leave it out")
}

// setProxy reports the state of a pod's other container, as a kubelet does.
func (s *podSpace) setProxy(pod, state string) {
	s.t.Helper()
	s.call(http.MethodPut, "/api/v1/namespaces/"+s.name+"/pods/"+pod+"/status", `{"metadata": {"name": "`+pod+`"},
		"status": {"containerStatuses": [{"name": "proxy", "state": `+state+`}]}}`)
}

func aBrokenContainerFailsTheTrial(t *testing.T, s *podSpace) {
	const broken = `{"waiting": {"reason": "CrashLoopBackOff"}}`
	s.bind("r", s.name, "app", labelRule)
	a := s.pod("a", "app", "").labeling("--", "sleep", "1000")
	s.awaitLabelOn("a")
	listen, awaitReadyz := readyz(t)
	pod := s.pod("b", "app", "")
	s.setProxy("b", broken)
	b := pod.labeling(listen, "--release=b", "--check-start=1h", "--heartbeat=100ms", "--", "sleep", "1000")
	awaitReadyz("waits for the container proxy (CrashLoopBackOff)")
	s.setProxy("b", `{"running": {}}`)
	s.awaitLabelOn("b")
	s.setProxy("b", broken)
	b.expectSays("proxy (CrashLoopBackOff) does not run")
	a.stderr.awaitTimes(a, "elected, token", 2)
	s.awaitLabelOn("a")
}

func aLonePodWithABrokenContainerProvesNothing(t *testing.T, s *podSpace) {
	s.bind("r", s.name, "app", labelRule)
	start := func(name, release, proxy string) *proc {
		pod := s.pod(name, "app", "")
		s.setProxy(name, proxy)
		return pod.labeling("--release", release, "--check-start=1s", "--heartbeat=100ms", "--", "sh", "-c", "sleep 2; echo lasts; exec sleep 1000")
	}
	a := start("a1", "a", `{"waiting": {"reason": "ContainerCreating"}}`)
	a.stderr.await(a, "is on trial, and waits for the container proxy")
	s.setProxy("a1", `{"running": {}}`)
	a.stderr.await(a, "release a is proved")
	a.signal(syscall.SIGTERM)
	a.wait()

	b := start("b", "b", `{"waiting": {"reason": "ImagePullBackOff"}}`)
	b.stdout.await(b, "lasts")
	start("a2", "a", `{"running": {}}`)
	b.expectSays("proxy (ImagePullBackOff) does not run")
	s.awaitLabelOn("a2")
	if count(b, "is proved") > 0 {
		t.Errorf("the pod has proved its release:\n%s", b.stderr.String())
	}
}
