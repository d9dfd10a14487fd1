package pods

import (
	"encoding/json"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

const rights = "examples/kubernetes/rights.yaml"

// manifests has a test for each folder of manifests that we ship. Each applies its whole folder, word for word.
var manifests = []struct {
	folder string
	test   func(s *space, folder string)
}{
	{"examples/kubernetes", worker},
	{"examples/kubernetes/cron", crontab},
	{"examples/kubernetes/cronjob", cronJob},
	{"examples/kubernetes/prometheus", prometheus},
	{"examples/kubernetes/sidecar", sidecar},
	{"examples/kustomize/shop", shop},
	{"managerlead/examples/operator", operator},
}

func TestManifests(t *testing.T) {
	t.Parallel()
	for _, m := range manifests {
		t.Run(path.Base(m.folder), func(t *testing.T) {
			t.Parallel()
			s := newSpace(t)
			m.test(s, m.folder)
			s.checkContainers()
		})
	}
}

// This test needs no cluster, so a new manifest cannot wait for the night.
func TestEveryManifestHasATest(t *testing.T) {
	covered := []string{component} // by shop and newTeam
	for _, m := range manifests {
		covered = append(covered, m.folder)
	}
	tree, manifest := os.DirFS(inRepository(t, ".")), regexp.MustCompile(`(?m)^(apiVersion|resources):`)
	testenv.Check(t, fs.WalkDir(tree, ".", func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains([]string{".git", "bin", "dist", "node_modules", "testdata"}, d.Name()) {
			return fs.SkipDir
		}
		if ext := path.Ext(file); (ext == ".yaml" || ext == ".yml") && !slices.Contains(covered, path.Dir(file)) && manifest.MatchString(testenv.ReadRepository(t, file)) {
			t.Errorf("no test applies %s: add its folder to manifests", file)
		}
		return nil
	}))
}

// checkContainers checks what "restricted" does not demand, and that no container has had to start again.
func (s *space) checkContainers() {
	type spec struct {
		Name            string
		SecurityContext struct{ ReadOnlyRootFilesystem bool }
		Resources       struct{ Requests, Limits struct{ CPU, Memory string } }
	}
	var list struct {
		Items []struct {
			pod
			Spec struct{ Containers, InitContainers []spec }
		}
	}
	s.call(http.MethodGet, "/api/v1/NS/pods", "", &list)
	for _, p := range list.Items {
		for _, c := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
			if r := c.Resources; !c.SecurityContext.ReadOnlyRootFilesystem || r.Requests.CPU == "" || r.Requests.Memory == "" || r.Limits.Memory == "" {
				s.t.Errorf("%s needs a read-only root, requests and a limit of memory: %+v", p.Metadata.Name, c)
			}
		}
		for _, c := range slices.Concat(p.Status.ContainerStatuses, p.Status.InitContainerStatuses) {
			if c.RestartCount > 0 {
				s.t.Errorf("the container %s of %s has restarted", c.Name, p.Metadata.Name)
			}
		}
	}
}

// awaitLog waits until a line of the logs matches, and returns the pattern's groups.
func (s *space) awaitLog(pattern string) (groups []string) {
	s.t.Helper()
	s.await("a pod logs "+pattern, func() bool {
		groups = regexp.MustCompile(pattern).FindStringSubmatch(s.logs(""))
		return groups != nil
	})
	return groups
}

// stopPod deletes a pod, and returns the exit code of its first container.
func (s *space) stopPod(name string) (code int) {
	s.t.Helper()
	s.kubectl("patch", "pod", name, "-p", `{"metadata": {"finalizers": ["tenure.test/exit-code"]}}`)
	defer s.kubectl("patch", "pod", name, "--type=merge", "-p", `{"metadata": {"finalizers": null}}`)
	s.deletePod(name)
	s.await(name+" has ended", func() bool {
		end := s.pod(name).Status.ContainerStatuses[0].State.Terminated
		if end != nil {
			code = end.ExitCode
		}
		return end != nil
	})
	return code
}

func worker(s *space, folder string) {
	s.apply(folder)
	s.awaitRollout("worker")
	leader := s.awaitLog(`(\S+) works, token`)[1]
	if holder := s.kubectl("get", "lease", "worker"); !strings.Contains(holder, leader) {
		s.t.Errorf("kubectl does not show the leader %s:\n%s", leader, holder)
	}

	forward, out := testenv.Command("kubectl", "-n", s.name, "port-forward", "deployment/worker", ":9100"), new(testenv.Output)
	forward.Stdout, forward.Stderr = out, out
	out.Await(s.t, testenv.Run(s.t, forward), " -> 9100", 1)
	address := regexp.MustCompile(`from (\S+)`).FindStringSubmatch(out.String())[1]
	s.await("port-forward reaches the page", func() bool { return strings.Contains(get("http://"+address), "<html") })

	pods := s.pods("worker")
	standby := pods[slices.IndexFunc(pods, func(p pod) bool { return p.Metadata.Name != leader })].Metadata.Name
	for _, name := range []string{standby, leader} {
		if code := s.stopPod(name); code != 0 {
			s.t.Errorf("%s has ended with %d; the leader is %s", name, code, leader)
		}
		s.awaitRollout("worker")
	}
	s.awaitLog(`(?s)` + leader + ` stops.* works, token`)
	var workers []string
	for _, line := range regexp.MustCompile(`(\S+) (works, token|stops)`).FindAllStringSubmatch(s.logs(""), -1) {
		workers = append(workers, line[1])
	}
	if workers = slices.Compact(workers); len(workers) != 2 {
		s.t.Errorf("these pods have worked in turn: %v; want the leader and then one other", workers)
	}
	s.checkBudget("worker")
}

// checkBudget checks that a PodDisruptionBudget lets a drain take one pod.
func (s *space) checkBudget(name string) {
	s.await("the budget allows one eviction", func() bool {
		var budget struct {
			Status struct{ DisruptionsAllowed int }
		}
		s.call(http.MethodGet, "/apis/policy/v1/NS/poddisruptionbudgets/"+name, "", &budget)
		return budget.Status.DisruptionsAllowed == 1
	})
}

func crontab(s *space, folder string) {
	s.apply(rights, folder)
	s.awaitRollout("cron")
	s.checkBudget("cron")
	first := s.awaitLog(`hello from (cron-[\w-]+)`)[1]
	s.deletePod(first)
	hello := regexp.MustCompile(`(?m)^(\d\d:\d\d).*hello from cron-`)
	var minutes []string
	s.await("the job runs in two more minutes", func() bool {
		minutes = nil
		for _, line := range hello.FindAllStringSubmatch(s.logs(""), -1) {
			minutes = append(minutes, line[1])
		}
		return len(minutes) >= 3
	})
	// The first run may be that of the minute in which the pods have started, so it can be late.
	if minutes[1] == minutes[2] {
		s.t.Errorf("the job has run twice in a minute: %v", minutes)
	}
}

func cronJob(s *space, folder string) {
	// job starts a Job as the schedule would, and returns how it has ended.
	job := func(s *space, name string) (result string) {
		s.kubectl("create", "job", name, "--from=cronjob/backup")
		s.await("the Job ends", func() bool {
			var job struct {
				Status struct{ Conditions []struct{ Type string } }
			}
			s.call(http.MethodGet, "/apis/batch/v1/NS/jobs/"+name, "", &job)
			for _, c := range job.Status.Conditions {
				result = c.Type
			}
			return result == "Complete" || result == "Failed"
		})
		return result
	}
	s.apply(rights, folder)
	for _, name := range []string{"first", "second"} {
		if result := job(s, name); result != "Complete" {
			s.t.Errorf("the %s Job is %s", name, result)
		}
	}
	if n := len(regexp.MustCompile(`(?m)^\S+ \S+ backing up$`).FindAllString(s.logs(""), -1)); n != 1 {
		s.t.Errorf("two Jobs for one time have run the program %d times", n)
	}

	failing := newSpace(s.t)
	failing.apply(rights, folder)
	failing.kubectl("patch", "cronjob/backup", "--type=json", "-p",
		`[{"op": "replace", "path": "/spec/jobTemplate/spec/template/spec/containers/0/args", "value": ["false"]}]`)
	if result := job(failing, "failing"); result != "Failed" {
		s.t.Errorf("a Job whose program fails is %s", result)
	}
}

func prometheus(s *space, folder string) {
	s.kubectl("create", "configmap", "tenure-rules", "--from-file="+inRepository(s.t, "promtrace/tenure-rules.yml"))
	s.apply("examples/kubernetes", folder)
	for _, name := range []string{"worker", "tenure-ui", "tenure-prometheus"} {
		s.awaitRollout(name)
	}
	api := "http://" + s.pods("tenure-prometheus")[0].Status.PodIP + ":9090/api/v1/"
	for _, query := range []string{`count(up{job="tenure"} == 1) == 4`, `count({__name__=~"tenure_.+", instance=~"tenure-ui-.+"})`, `sum(tenure_is_leader) == 1`} {
		s.await("Prometheus finds "+query, func() bool {
			var answer struct{ Data struct{ Result []any } }
			return json.Unmarshal([]byte(get(api+"query?query="+url.QueryEscape(query))), &answer) == nil && len(answer.Data.Result) > 0
		})
	}
	s.await("Prometheus has the alerts", func() bool { return strings.Contains(get(api+"rules"), "NobodyLeads") })
}

func sidecar(s *space, folder string) {
	s.apply(rights, folder)
	s.awaitRollout("web")
	s.checkBudget("web")
	first := s.working()
	s.deletePod(first.pod)
	s.awaitSuccessor(first)
	s.awaitRollout("web")
	s.expect(first, 1)
}

func shop(s *space, folder string) {
	s.kubectl("apply", "-k", inRepository(s.t, folder))
	s.awaitRollout("shop")
	s.checkBudget("shop")
	page := "http://" + s.service("shop") + "/hostname"
	var leader string
	for range 2 {
		former := leader
		s.await("the Service reaches a new leader", func() bool {
			leader = get(page)
			return leader != "" && leader != former
		})
		for range 20 {
			if got := get(page); got != "" && got != leader {
				s.t.Fatalf("the Service reaches %s and %s", leader, got)
			}
		}
		for _, p := range s.pods("shop") {
			if labelled := p.Metadata.Labels["tenure-leader"] == "shop"; labelled != (p.Metadata.Name == leader) {
				s.t.Errorf("the leader is %s, and %s has the labels %v", leader, p.Metadata.Name, p.Metadata.Labels)
			}
		}
		s.deletePod(leader)
		s.awaitRollout("shop")
	}
}

func operator(s *space, folder string) {
	s.apply(folder)
	s.awaitRollout("operator")
	s.call(http.MethodPost, "/api/v1/NS/configmaps", `{"metadata": {"name": "letter", "labels": {"stamp": "true"}}}`, nil)
	var token string
	for range 2 {
		former := token
		s.await("a new leader stamps the ConfigMap", func() bool {
			var letter struct {
				Metadata struct{ Annotations map[string]string }
			}
			s.call(http.MethodGet, "/api/v1/NS/configmaps/letter", "", &letter)
			token = letter.Metadata.Annotations["token"]
			return token != former
		})
		s.deletePod(s.awaitLog(`(?m)^\S+ (operator-[\w-]+)/.*stamped.*token=` + token + `\b`)[1])
		s.awaitRollout("operator")
	}
}
