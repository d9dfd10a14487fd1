//go:build unix

package test

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
)

// teamManifest has all that the component must keep or replace. examples/kustomize/shop lacks most of it.
const teamManifest = `apiVersion: apps/v1
kind: Deployment
metadata: {name: my-app, namespace: team, labels: {tenure: run}}
spec:
  strategy: {type: RollingUpdate}
  selector: {matchLabels: {app: own}}
  template:
    metadata: {annotations: {own: annotation, cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: own-volume}}
    spec:
      affinity: {nodeAffinity: {own: nodes}, podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 50}]}}
      imagePullSecrets: [{name: own-secret}]
      serviceAccountName: own-account
      terminationGracePeriodSeconds: 100
      volumes: [{name: own-volume, emptyDir: {}}]
      initContainers: [{name: own-init}]
      containers:
        - name: own-container
          command: [tenure, run, app, --ttl=1m, --check-cmd=check, --, program]
          args: [argument]
          env:
            - {name: Z, value: own}
            - {name: A, value: $(Z)}
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIPs
          ports: [{containerPort: 53, protocol: UDP}, {containerPort: 53, protocol: TCP}, {containerPort: 80, name: http}, {containerPort: 80, name: metrics}]
          volumeMounts: [{name: own-volume, mountPath: /own}]
          readinessProbe: {tcpSocket: {port: 53}}
          livenessProbe: {tcpSocket: {port: 53}}
        - name: another-container
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: other, namespace: team}
spec: {template: {spec: {containers: [{name: other}]}}}
---
apiVersion: v1
kind: Service
metadata: {name: other, namespace: team}
spec: {selector: {app: other}}`

// kustomize builds the folder "team", which has the files, beside a copy of examples/kustomize. It returns kubectl's output.
func kustomize(t *testing.T, files map[string]string) (string, error) {
	t.Helper()
	testenv.Slow(t)
	kubectl, err := testenv.InBin("kubectl", "kube")
	testenv.Check(t, err)
	dir := t.TempDir()
	testenv.Check(t, os.CopyFS(dir, os.DirFS("../../../examples/kustomize")))
	for name, text := range files {
		path := filepath.Join(dir, "team", name)
		testenv.Check(t, os.MkdirAll(filepath.Dir(path), 0o700))
		testenv.Check(t, os.WriteFile(path, []byte(text), 0o600))
	}
	out, err := testenv.Command(kubectl, "kustomize", filepath.Join(dir, "team")).CombinedOutput()
	return string(out), err
}

func withComponent(manifest string) map[string]string {
	return map[string]string{"kustomization.yaml": "resources: [app.yaml]\ncomponents: [../tenure]", "app.yaml": manifest}
}

func kustomized(t *testing.T, files map[string]string) kubeObjects {
	t.Helper()
	out, err := kustomize(t, files)
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return parseManifests(t, out)
}

func (o kubeObject) mustHave(t *testing.T, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(o.text, part) {
			t.Errorf("%s is missing from %s", part, o.text)
		}
	}
}

func TestComponentKeepsWhatADeploymentHas(t *testing.T) {
	t.Parallel()
	for _, account := range []string{"serviceAccountName", "serviceAccount"} {
		manifest := strings.Replace(teamManifest, "serviceAccountName", account, 1)
		before, after := parseManifests(t, manifest), kustomized(t, withComponent(manifest))
		want := []string{"Deployment/my-app", "Deployment/other", "Role/my-app-tenure", "RoleBinding/my-app-tenure:own-account", "Service/other"}
		if got := slices.Sorted(maps.Keys(after)); !slices.Equal(got, want) {
			t.Fatalf("got the objects %q, want %q", got, want)
		}
		for _, other := range []string{"Deployment/other", "Service/other"} {
			after[other].mustHave(t, before[other].text)
		}
		after["Role/my-app-tenure"].mustHave(t, `"namespace":"team"`)
		after["RoleBinding/my-app-tenure:own-account"].mustHave(t, `"namespace":"team"`, `"Role","name":"my-app-tenure"`, `"subjects":[{"kind":"ServiceAccount","name":"own-account"}]`)
		app := after["Deployment/my-app"]
		app.mustHave(t, `"serviceAccountName":"own-account"`, `"own":"annotation"`, `"terminationGracePeriodSeconds":100`, `{"emptyDir":{},"name":"own-volume"}`,
			`{"name":"own-init"}`, `"name":"own-container"`, `,{"name":"another-container"}]`, `"mountPath":"/own"`,
			`{"containerPort":53,"protocol":"UDP"},{"containerPort":53,"protocol":"TCP"}`, `"maxUnavailable":0},"type":"RollingUpdate"`)
		app.mustHave(t, `"labels":{"tenure":"run"}`, `"name":"own-secret"`, `"status.podIPs"`, `{"containerPort":80,"name":"http"},{"containerPort":80,"name":"metrics"}`,
			`"nodeAffinity":{"own":"nodes"}`, `[{"weight":50},`+apart("own"), `local-volumes":"tenure-command,tenure-lock,own-volume"`)
		if n := strings.Count(app.text, `"POD_IP"`); n != 1 {
			t.Errorf("the container has POD_IP %d times", n)
		}
		if strings.Contains(app.text, "tcpSocket") {
			t.Errorf("a probe of the program would fail on a standby: %s", app.text)
		}
		words, env := app.pod(t).line("pod")
		if !strings.HasSuffix(strings.Join(words, " "), " app --ttl=1m --check-cmd=check -- program argument") || !slices.Contains(env, "A=own") {
			t.Errorf("the team's flags do not come last, or its arguments or variables are lost: %q, %q", words, env)
		}
		if grace := lastTime(t, words, "--grace"); grace != 90*time.Second {
			t.Errorf("got --grace=%v, want nine tenths of the pod's grace period", grace)
		}
	}
}

func TestComponentRefusesWhatWouldNotWork(t *testing.T) {
	t.Parallel()
	const command, label = "the first container needs command: [tenure, run, NAME, --, PROGRAM]", "exactly-one-Deployment-needs-the-label-tenure-run"
	for name, c := range map[string]struct{ old, with, says string }{
		"no command":      {"command:", "workingDir:", command},
		"a plain command": {"tenure, run, app, ", "", command},
		"another command": {"tenure, run,", "tenure, campaign,", command},
		"a hook":          {"readinessProbe: {tcpSocket: {port: 53}}", "lifecycle: {preStop: {sleep: {seconds: 5}}}", "--pre-stop"},
		"a slow start":    {"readinessProbe:", "startupProbe:", "--check-start"},
		"shared account":  {"own-account", "default", "imagePullSecrets"},
		"its old field":   {"serviceAccountName: own-account", "serviceAccount: default", "account default"},
		"no token":        {"serviceAccountName: own-account", "automountServiceAccountToken: false", "remove automountServiceAccountToken"},
		"another store":   {"name: Z", "name: TENURE_STORE", "--store"},
		"another name":    {"name: POD_IP", "name: POD_NAME", "rename your variable POD_NAME"},
		"a literal name":  {"name: Z", "name: POD_NAME", "rename your variable POD_NAME"},
		"recreate":        {"type: RollingUpdate", "type: Recreate", "ReadWriteOnce"},
		"another surge":   {"type: RollingUpdate", "rollingUpdate: {maxSurge: 0}", "remove strategy"},
		"no label":        {"tenure: run", "tenure: ran", label},
		"two labels": {"name: other, namespace: team}\nspec: {template: {spec: {containers: [{",
			"name: other, namespace: team, labels: {tenure: run}}\nspec: {template: {spec: {containers: [{command: [tenure, run], ", label},
	} {
		if out, err := kustomize(t, withComponent(strings.Replace(teamManifest, c.old, c.with, 1))); err == nil || !strings.Contains(out, c.says) {
			t.Errorf("%s: got %v, want an error with %q:\n%s", name, err, c.says, out)
		}
	}
}

// bareManifest returns a Deployment that has only these fields of the pod and of its container.
func bareManifest(pod, container string) string {
	return `apiVersion: apps/v1
kind: Deployment
metadata: {name: app, labels: {tenure: run}}
spec: {template: {spec: {containers: [{name: app, command: [tenure, run, app, --, program], ` + container + `}], ` + pod + `}}}`
}

func TestComponentRefusesAProbeThatNoCheckReplaces(t *testing.T) {
	t.Parallel()
	for _, probe := range []string{"readinessProbe: {httpGet: {port: 80}}", "livenessProbe: {exec: {command: [check]}}"} {
		if out, err := kustomize(t, withComponent(bareManifest("", probe))); err == nil || !strings.Contains(out, "to --check-cmd") {
			t.Errorf("%s: got %v, want an error that names --check-cmd:\n%s", probe, err, out)
		}
	}
}

// Charts render empty fields, and a kustomization may add the selector later.
func TestComponentFillsEmptyFields(t *testing.T) {
	t.Parallel()
	files := withComponent(bareManifest(`serviceAccountName: "", affinity: null`, "ports: null, env: null"))
	files["kustomization.yaml"] += "\nlabels: [{pairs: {app: late}, includeSelectors: true}]"
	kustomized(t, files)["Deployment/app"].mustHave(t, `"serviceAccountName":"app-tenure"`, `"containerPort":7481`, `"status.podIP"`, apart("late"))
}

func TestComponentLosesTheRightsOnPodsWithThePatchOfTheGuide(t *testing.T) {
	t.Parallel()
	files := withComponent(teamManifest)
	files["kustomization.yaml"] += regexp.MustCompile("\npatches:[^`]*").FindString(testenv.ReadRepository(t, "docs/guide/kubernetes.md"))
	objects := kustomized(t, files)
	objects["Role/my-app-tenure"].mustHave(t, "leases")
	for name, o := range objects {
		if strings.Contains(o.text, `"pods"`) || strings.Contains(o.text, "--pod-label") {
			t.Errorf("%s still has or needs rights on pods: %s", name, o.text)
		}
	}
}

// apart returns the term that keeps the pods of an app on different nodes.
func apart(app string) string {
	return `{"podAffinityTerm":{"labelSelector":{"matchLabels":{"app":"` + app + `"}},"topologyKey":"kubernetes.io/hostname"},"weight":1}`
}

func TestExamplePodsSpreadAndLetANodeGo(t *testing.T) {
	t.Parallel()
	objects := kustomized(t, map[string]string{"kustomization.yaml": "resources: [../shop]"})
	maps.Copy(objects, exampleManifests(t, "deployment.yaml", "cron/deployment.yaml", "sidecar/deployment.yaml"))
	for _, name := range []string{"shop", "worker", "cron", "web"} {
		deployment := objects["Deployment/"+name]
		var volumes []string
		for _, volume := range regexp.MustCompile(`"emptyDir":{},"name":"(.*?)"`).FindAllStringSubmatch(deployment.text, -1) {
			volumes = append(volumes, volume[1])
		}
		deployment.mustHave(t, apart(name), `"cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes":"`+strings.Join(volumes, ",")+`"`)
		objects["PodDisruptionBudget/"+name].mustHave(t, `"maxUnavailable":1`, `{"app":"`+name+`"}`)
	}
}

// kubeComponent runs two copies of the example in one namespace. Each must have a leader, which its Service selects.
func kubeComponent(t *testing.T, server *kubetest.Server) {
	const space = "component"
	objects := kustomized(t, map[string]string{
		"kustomization.yaml":       "namespace: " + space + "\nresources: [blue, green]",
		"blue/kustomization.yaml":  "namePrefix: blue-\nresources: [../../shop]",
		"green/kustomization.yaml": "namePrefix: green-\nresources: [../../shop]",
	})
	objects.apply(t, server, space)
	names := []string{"blue-shop", "green-shop"}
	for _, name := range names {
		pod := objects["Deployment/"+name].pod(t)
		pod.Spec.Containers[0].Args = nil
		// The check asks the API server's port, because the program "work" has none.
		worldOfPod(t, server, space, pod).startPod(pod, name, []string{"/leader/shop"}, "httpd", "work",
			"--check-cmd=http://127.0.0.1:8080/hostname", "--check-cmd="+strings.Replace(server.URL, "https", "tcp", 1))
	}
	for _, name := range names {
		var service struct {
			Spec struct{ Selector map[string]string }
		}
		testenv.Check(t, json.Unmarshal([]byte(objects["Service/"+name].text), &service))
		objects["Service/"+name].mustHave(t, `"publishNotReadyAddresses":true`, `"app":"shop"`)
		testenv.Eventually(t, "the Service "+name+" selects its leader alone", func() bool {
			var pods struct{ Items []kubeObject }
			selector := url.QueryEscape("tenure-leader=" + service.Spec.Selector["tenure-leader"])
			answer, err := server.Do(t.Context(), http.MethodGet, "/api/v1/namespaces/"+space+"/pods?labelSelector="+selector, "")
			return err == nil && json.Unmarshal([]byte(answer), &pods) == nil && len(pods.Items) == 1 && pods.Items[0].Metadata.Name == name
		})
	}
}
