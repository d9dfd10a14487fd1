//go:build unix

package test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
)

// The quick tests of the manifests have an API server, but no kubelet: a container is a process, on loopback and with a
// kubeconfig. test/pods runs the manifests on a real node.

// kubeObject has the fields of an object that the tests read.
type kubeObject struct {
	APIVersion, Kind string
	Metadata         struct{ Name string }
	Data             map[string]string
	Spec             struct {
		Template    json.RawMessage
		JobTemplate struct {
			Spec struct {
				BackoffLimit int
				Template     json.RawMessage
			}
		}
	}
	text string // as JSON
}

// podTemplate has the fields of a pod that the tests read in place of a kubelet.
type podTemplate struct {
	Metadata struct{ Annotations map[string]string }
	Spec     struct {
		ServiceAccountName, RestartPolicy string
		Containers, InitContainers        []podContainer
	}
}

type podContainer struct {
	Name, RestartPolicy string
	Command, Args       []string
	Env                 []struct {
		Name, Value string
		ValueFrom   struct{ FieldRef struct{ FieldPath string } }
	}
	Ports                         []struct{ ContainerPort int }
	VolumeMounts                  []struct{ Name, MountPath string }
	ReadinessProbe, LivenessProbe struct{ HTTPGet struct{ Path string } }
	StartupProbe                  struct{ Exec struct{ Command []string } }
	SecurityContext               struct{ ReadOnlyRootFilesystem bool }
	Resources                     struct{ Requests, Limits struct{ CPU, Memory string } }
}

// kubeObjects are the objects of some manifests, by KIND/NAME.
type kubeObjects map[string]kubeObject

func parseManifests(t *testing.T, texts ...string) kubeObjects {
	t.Helper()
	objects := kubeObjects{}
	for document := range strings.SplitSeq(strings.Join(texts, "\n---\n"), "\n---\n") {
		body, err := yaml.YAMLToJSONStrict([]byte(document))
		testenv.Check(t, err)
		object := kubeObject{text: string(body)}
		testenv.Check(t, json.Unmarshal(body, &object))
		objects[object.Kind+"/"+object.Metadata.Name] = object
	}
	return objects
}

// exampleManifests reads files below examples/kubernetes.
func exampleManifests(t *testing.T, files ...string) kubeObjects {
	t.Helper()
	var texts []string
	for _, file := range files {
		text, err := os.ReadFile("../../../examples/kubernetes/" + file)
		testenv.Check(t, err)
		texts = append(texts, string(text))
	}
	return parseManifests(t, texts...)
}

// template returns the pod's template, or nil if the object makes no pods.
func (o kubeObject) template() json.RawMessage {
	if o.Kind == "CronJob" {
		return o.Spec.JobTemplate.Spec.Template
	}
	return o.Spec.Template
}

func (o kubeObject) pod(t *testing.T) (pod podTemplate) {
	t.Helper()
	testenv.Check(t, json.Unmarshal(o.template(), &pod))
	return pod
}

// createPod creates a pod from the object's template. No node runs it.
func (o kubeObject) createPod(t *testing.T, server *kubetest.Server, space, name string) {
	t.Helper()
	var pod struct{ Spec json.RawMessage }
	testenv.Check(t, json.Unmarshal(o.template(), &pod))
	kubeCreate(t, server, "/api/v1/namespaces/"+space+"/pods", fmt.Sprintf(`{"metadata": {"name": %q}, "spec": %s}`, name, pod.Spec))
}

func kubeCreate(t *testing.T, server *kubetest.Server, path, body string) {
	t.Helper()
	_, err := server.Do(t.Context(), http.MethodPost, path+"?fieldValidation=Strict", body)
	testenv.Check(t, err)
}

// apply creates the objects in a new namespace. Their pods must pass the level "restricted", have a read-only root, and
// state their resources.
func (objects kubeObjects) apply(t *testing.T, server *kubetest.Server, space string) {
	t.Helper()
	kubeCreate(t, server, "/api/v1/namespaces", `{"metadata": {"name": "`+space+`", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}`)
	for _, o := range objects {
		group := "/apis/" + o.APIVersion
		if o.APIVersion == "v1" {
			group = "/api/v1"
		}
		kubeCreate(t, server, group+"/namespaces/"+space+"/"+strings.Replace(strings.ToLower(o.Kind)+"s", "policys", "policies", 1), o.text)
	}
	for name, o := range objects {
		if o.template() == nil {
			continue
		}
		o.createPod(t, server, space, o.Metadata.Name)
		pod := o.pod(t)
		for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
			if r := c.Resources; !c.SecurityContext.ReadOnlyRootFilesystem || r.Requests.CPU == "" || r.Requests.Memory == "" || r.Limits.Memory == "" {
				t.Errorf("the container %s of %s has a writable root, or does not state its resources", c.Name, name)
			}
		}
	}
}

// worldOfPod returns a world whose processes have the rights of the pod's service account, and the program of examples/container.
func worldOfPod(t *testing.T, server *kubetest.Server, space string, pod podTemplate) *world {
	t.Helper()
	answer, err := server.Do(t.Context(), http.MethodPost, "/api/v1/namespaces/"+space+"/serviceaccounts/"+pod.Spec.ServiceAccountName+"/token", `{}`)
	testenv.Check(t, err)
	var account struct{ Status struct{ Token string } }
	testenv.Check(t, json.Unmarshal([]byte(answer), &account))
	testenv.Eventually(t, "the API server notices the role", func() bool {
		answer, _ := server.Do(t.Context(), http.MethodPost, "/apis/authorization.k8s.io/v1/subjectaccessreviews", `{"spec": {
			"user": "system:serviceaccount:`+space+`:`+pod.Spec.ServiceAccountName+`",
			"resourceAttributes": {"namespace": "`+space+`", "verb": "get", "group": "coordination.k8s.io", "resource": "leases"}}}`)
		return strings.Contains(answer, `"allowed":true`)
	})
	programs, err := filepath.Abs("../../../examples/container")
	testenv.Check(t, err)
	w := newWorldOver(t, t.TempDir(), "")
	testenv.Check(t, server.ConfigIn(space, w.path("config"), account.Status.Token))
	w.env = append(w.env, "KUBECONFIG="+w.path("config"), "KUBERNETES_SERVICE_HOST=127.0.0.1", "PATH="+programs+":"+os.Getenv("PATH"))
	return w
}

// line returns the command line and the environment of the first container, as the kubelet expands them for a pod.
func (pod podTemplate) line(name string) (words, env []string) {
	c := pod.Spec.Containers[0]
	fields := map[string]string{"metadata.name": name, "status.podIP": "127.0.0.1", "metadata.labels['pod-template-hash']": "hash"}
	for key, value := range pod.Metadata.Annotations {
		fields["metadata.annotations['"+key+"']"] = value
	}
	var references []string
	for _, v := range c.Env {
		value := fields[v.ValueFrom.FieldRef.FieldPath] + strings.NewReplacer(references...).Replace(v.Value)
		env, references = append(env, v.Name+"="+value), append(references, "$("+v.Name+")", value)
	}
	for _, word := range slices.Concat(c.Command, c.Args) {
		words = append(words, strings.NewReplacer(references...).Replace(word))
	}
	return words, env
}

// startPod starts the first container of a pod, and waits until its probes and the routes succeed. Each pair of replace
// changes the command line.
func (w *world) startPod(pod podTemplate, name string, routes []string, replace ...string) *proc {
	w.t.Helper()
	c, address := pod.Spec.Containers[0], testenv.Addresses(w.t, 1)[0]
	words, env := pod.line(name)
	replacer := strings.NewReplacer(append(slices.Clone(replace), fmt.Sprint("=:", c.Ports[0].ContainerPort), "="+address)...)
	for i := range words {
		words[i] = replacer.Replace(words[i])
	}
	p := w.command(words[1:]...).setenv(env...).begin()
	for _, route := range append(slices.Clone(routes), c.ReadinessProbe.HTTPGet.Path, c.LivenessProbe.HTTPGet.Path) {
		if route != "" {
			testenv.Eventually(w.t, name+" answers "+route, func() bool {
				select {
				case <-p.process.Ended():
					w.t.Fatalf("%s has ended:\n%s", name, p.stderr.String())
				default:
				}
				return probeSucceeds(address, route)
			})
		}
	}
	return p
}
