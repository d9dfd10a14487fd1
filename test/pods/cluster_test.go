package pods

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

var (
	files = flag.String("files", "", "absolute path of the folder that ./files has built")
	page  = flag.String("page", "", "write the tables into this `file`")
)

const (
	nodeAddress = "10.244.0.1"
	patience    = 4 * time.Minute
)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m, 6)) }

// The API server is asked directly wherever a test polls: a kubectl for each question would load the machine.
type apiClient struct {
	http.Client
	token string
}

// connect prepares the cluster, once for all tests.
var connect = sync.OnceValues(func() (*apiClient, error) {
	dir := os.Getenv("CLUSTER")
	if dir == "" {
		return nil, errors.New(`these tests must run in a cluster's network: pass -exec "$PWD/test/pods/cluster with"`)
	}
	if out, err := exec.Command("./images", *files).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("./images: %w\n%s", err, out)
	}
	certificate, err := os.ReadFile(filepath.Join(dir, "certificate"))
	if err != nil {
		return nil, err
	}
	tokens, err := os.ReadFile(filepath.Join(dir, "tokens"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	c := &apiClient{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}}
	c.token, _, _ = strings.Cut(string(tokens), ",")
	return c, reports.listen()
})

func needCluster(t *testing.T) *apiClient {
	t.Helper()
	if *files == "" {
		t.Skip(`"make pods" runs this test`)
	}
	c, err := connect()
	testenv.Check(t, err)
	return c
}

// run runs a program, and returns its standard output.
func run(t *testing.T, line ...string) string {
	t.Helper()
	cmd, problems := testenv.Command(line...), new(strings.Builder)
	cmd.Stderr = problems
	out, err := cmd.Output()
	if err != nil || strings.Contains(problems.String(), "would violate PodSecurity") {
		t.Fatalf("%s: %v\n%s%s", strings.Join(line, " "), err, out, problems)
	}
	return string(out)
}

// inRepository returns the absolute path of a file.
func inRepository(t *testing.T, path string) string {
	t.Helper()
	root, err := testenv.Repository()
	testenv.Check(t, err)
	return filepath.Join(root, path)
}

// space is the namespace of one test.
type space struct {
	t    *testing.T
	api  *apiClient
	name string
}

var spaces atomic.Int32

func newSpace(t *testing.T) *space {
	t.Helper()
	s := &space{t: t, api: needCluster(t), name: fmt.Sprintf("test-%d-%d", os.Getpid(), spaces.Add(1))}
	s.call(http.MethodPost, "/api/v1/namespaces", fmt.Sprintf(`{"metadata": {"name": %q, "labels":
		{"pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/warn": "restricted"}}}`, s.name), nil)
	t.Cleanup(func() {
		if t.Failed() {
			warnings := s.kubectl("get", "events", "--field-selector=type=Warning,reason!=MissingClusterDNS")
			t.Logf("\n%s\n%s\nwork:\n%s\nlogs:\n%s", s.kubectl("get", "pods,jobs,leases", "--show-labels"), warnings, s.work(), s.logs(""))
		}
		s.call(http.MethodDelete, "/api/v1/namespaces/"+s.name, "", nil)
	})
	return s
}

// call sends a request to the API server. NS in the path stands for the namespace.
func (s *space) call(method, path, body string, answer any) {
	s.t.Helper()
	path = strings.Replace(path, "/NS/", "/namespaces/"+s.name+"/", 1)
	request, err := http.NewRequest(method, "https://"+nodeAddress+":6443"+path, strings.NewReader(body))
	testenv.Check(s.t, err)
	request.Header.Set("Authorization", "Bearer "+s.api.token)
	response, err := s.api.Do(request)
	testenv.Check(s.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= http.StatusMultipleChoices {
		s.t.Fatalf("%s %s: %v %s", method, path, err, text)
	}
	if answer != nil {
		testenv.Check(s.t, json.Unmarshal(text, answer))
	}
}

func (s *space) kubectl(args ...string) string {
	s.t.Helper()
	return run(s.t, append([]string{"kubectl", "-n", s.name}, args...)...)
}

// apply applies files or folders of the repository.
func (s *space) apply(paths ...string) {
	s.t.Helper()
	for _, path := range paths {
		s.kubectl("apply", "-f", inRepository(s.t, path))
	}
}

// logs returns the lines of the pods whose names begin with prefix, also of deleted ones.
func (s *space) logs(prefix string) string { return run(s.t, "./cluster", "logs", s.name+"_"+prefix) }

func (s *space) await(what string, ok func() bool) {
	s.t.Helper()
	for end := time.Now().Add(patience); !ok(); time.Sleep(250 * time.Millisecond) { // testenv.Eventually asks too often for a cluster
		if time.Now().After(end) {
			s.t.Fatalf("not within %v: %s", patience, what)
		}
	}
}

type pod struct {
	Metadata struct {
		Name, DeletionTimestamp string
		Labels                  map[string]string
	}
	Status struct {
		PodIP                                    string
		ContainerStatuses, InitContainerStatuses []container
	}
}

type container struct {
	Name, ContainerID string
	Ready             bool
	RestartCount      int
	State, LastState  struct {
		Terminated *struct {
			Reason   string
			ExitCode int
		}
	}
}

// pods returns the pods with the label app=APP.
func (s *space) pods(app string) []pod {
	s.t.Helper()
	var list struct{ Items []pod }
	s.call(http.MethodGet, "/api/v1/NS/pods?labelSelector=app%3D"+app, "", &list)
	return list.Items
}

func (s *space) pod(name string) (p pod) {
	s.t.Helper()
	s.call(http.MethodGet, "/api/v1/NS/pods/"+name, "", &p)
	return p
}

func (s *space) deletePod(name string) { s.call(http.MethodDelete, "/api/v1/NS/pods/"+name, "", nil) }

// kill kills all processes of a pod's first container, as the kernel does for lack of memory with cgroups v2.
func (s *space) kill(name string) {
	s.t.Helper()
	_, id, _ := strings.Cut(s.pod(name).Status.ContainerStatuses[0].ContainerID, "://")
	run(s.t, "./cluster", "ctr", "tasks", "kill", "--signal", "KILL", id) // the kernel ends the others with process 1
}

// rolledOut reports whether a Deployment has exactly the pods that it should have, and all are ready. They have its name as the label app.
func (s *space) rolledOut(name string) bool {
	s.t.Helper()
	var d struct {
		Metadata struct{ Generation int }
		Spec     struct{ Replicas int }
		Status   struct{ ObservedGeneration, UpdatedReplicas, AvailableReplicas int }
	}
	s.call(http.MethodGet, "/apis/apps/v1/NS/deployments/"+name, "", &d)
	n, pods := d.Spec.Replicas, s.pods(name)
	return d.Status.ObservedGeneration == d.Metadata.Generation && d.Status.UpdatedReplicas == n && d.Status.AvailableReplicas == n &&
		len(pods) == n && !slices.ContainsFunc(pods, func(p pod) bool { return p.Metadata.DeletionTimestamp != "" })
}

func (s *space) awaitRollout(name string) {
	s.t.Helper()
	s.await("the Deployment "+name+" is rolled out", func() bool { return s.rolledOut(name) })
}

// service returns the address of a Service.
func (s *space) service(name string) string {
	var service struct{ Spec struct{ ClusterIP string } }
	s.call(http.MethodGet, "/api/v1/NS/services/"+name, "", &service)
	return service.Spec.ClusterIP
}

// Each request has a connection of its own, so that a Service chooses the pod again.
var visitor = http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

// get returns the answer of a pod or a Service, or "" if the request fails.
func get(url string) string {
	request, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		panic(err)
	}
	request.Header.Set("Accept", "text/html, */*") // as a browser does
	response, err := visitor.Do(request)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return ""
	}
	return strings.TrimSpace(string(body))
}
