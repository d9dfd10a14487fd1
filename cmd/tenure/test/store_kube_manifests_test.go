//go:build unix

package test

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
)

// stopPod stops a container as the kubelet does. Any exit code but 0 would show as an error.
func stopPod(p *proc) {
	p.t.Helper()
	p.signal(syscall.SIGTERM)
	p.expect(0)
}

func kubeManifests(t *testing.T, server *kubetest.Server) {
	const space = "example"
	objects := exampleManifests(t, "rights.yaml", "deployment.yaml")
	objects.apply(t, server, space)
	pod := objects["Deployment/worker"].pod(t)
	w := worldOfPod(t, server, space, pod)
	start := func(name string) *proc { return w.startPod(pod, name, nil, "--check-start=20s", "--check-start=1s") }

	a := start("a")
	a.stdout.await(a, "a works")
	stopPod(start("standby"))
	b := start("b")
	b.stderr.await(b, "waits to lead; a leads")
	stopPod(a)
	b.stdout.await(b, "b works")
	leases, err := server.Do(t.Context(), http.MethodGet, "/apis/coordination.k8s.io/v1/namespaces/"+space+"/leases?labelSelector=app=worker", "")
	if err != nil || !strings.Contains(leases, `"holderIdentity":"worker: b"`) {
		t.Errorf("no Lease with the label shows the leader: %s, %v", leases, err)
	}
	stopPod(b)
}

func kubeCrontab(t *testing.T, server *kubetest.Server) {
	const space = "crontab"
	objects := exampleManifests(t, "rights.yaml", "cron/deployment.yaml")
	objects.apply(t, server, space)
	pod := objects["Deployment/cron"].pod(t)
	w := worldOfPod(t, server, space, pod)
	crontab := strings.Replace(objects["ConfigMap/crontab"].Data["crontab"], "* * * * *", "@every 2s", 1)
	testenv.Check(t, os.WriteFile(w.path("crontab"), []byte(crontab), 0o600))

	p := w.startPod(pod, "a", nil, pod.Spec.Containers[0].VolumeMounts[0].MountPath, w.dir)
	p.stdout.await(p, "hello from")
	stopPod(p)
}

// A Job is Complete as soon as one of its pods ends with 0.
func kubeCronJob(t *testing.T, server *kubetest.Server) {
	const space = "cronjob"
	objects := exampleManifests(t, "rights.yaml", "cronjob/cronjob.yaml")
	objects.apply(t, server, space)
	job := objects["CronJob/backup"]
	pod := job.pod(t)
	w := worldOfPod(t, server, space, pod)
	run := func(name string, program ...string) *proc {
		if pod.Spec.RestartPolicy != "Never" {
			name = "restarted"
		}
		words, env := pod.line(name)
		return w.command(slices.Concat(words[1:2], []string{"--host", name}, words[2:slices.Index(words, "--")+1], program)...).setenv(env...).begin()
	}
	for i := range job.Spec.JobTemplate.Spec.BackoffLimit + 1 {
		run(fmt.Sprint("fails", i), "sh", "-c", "exit 7").expect(7)
	}
	run("succeeds", pod.Spec.Containers[0].Args...).expect(0).says("backing up\n")
	run("duplicate", "true").expect(0)
}

// Debian's promtool cannot check the configuration, because it lacks the discovery of pods.
func kubePrometheus(t *testing.T, server *kubetest.Server) {
	const space = "prometheus"
	objects := exampleManifests(t, "prometheus/prometheus.yaml", "prometheus/ui.yaml")
	objects.apply(t, server, space)
	pod := objects["Deployment/tenure-ui"].pod(t)
	w := worldOfPod(t, server, space, pod)
	stopPod(w.startPod(pod, "ui", []string{"/metrics", "/v1/elections"}))
}

// The tests of managerlead run the operator.
func kubeOperator(t *testing.T, server *kubetest.Server) {
	exampleManifests(t, "../../managerlead/examples/operator/operator.yaml").apply(t, server, "operator")
}
