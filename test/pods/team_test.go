package pods

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"text/template"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

const component = "examples/kustomize/tenure"

// settle is the time after an event in which late harm still counts. It covers the first two restarts of a crashed container.
const settle = 20 * time.Second

// setup fills in testdata/team.yaml.tmpl.
type setup struct {
	Tenure, Small, Witness, Nginx bool
}

// team is a Deployment of ./app: two replicas under the component, or a plain one.
type team struct {
	*space
	setup
}

// newTeam returns when the Deployment is rolled out and works.
func newTeam(t *testing.T, with setup) team {
	t.Helper()
	m := team{newSpace(t), with}
	m.deploy(inRepository(t, "."))
	m.awaitRollout("app")
	m.working()
	return m
}

// deploy applies the manifest with the component of a tree. The images are entries for the kustomization.
func (m team) deploy(tree string, images ...string) {
	m.t.Helper()
	t, dir := m.t, m.t.TempDir()
	var manifest strings.Builder
	testenv.Check(t, template.Must(template.ParseFiles("testdata/team.yaml.tmpl")).Execute(&manifest, m.setup))
	testenv.Check(t, os.WriteFile(filepath.Join(dir, "team.yaml"), []byte(manifest.String()), 0o644))
	kustomization := "resources: [team.yaml]\nimages: [" + strings.Join(images, ", ") + "]\n"
	if m.Tenure {
		path, err := filepath.Rel(dir, filepath.Join(tree, component)) // kustomize refuses an absolute one
		testenv.Check(t, err)
		kustomization += fmt.Sprintf("components: [%q]\n", path)
	}
	testenv.Check(t, os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(kustomization), 0o644))
	m.kubectl("apply", "-k", dir)
}

// release starts a rollout of a variant of ./app.
func (m team) release(variant string) {
	m.kubectl("set", "image", "deployment/app", "app=app:"+variant)
}

// awaitRelease waits for the end of a rollout, after which the variant must work.
func (m team) awaitRelease(variant string) {
	m.t.Helper()
	m.awaitRollout("app")
	if got := m.working(); got.variant != variant {
		m.t.Errorf("the release %q works, want %q", got.variant, variant)
	}
}

// standby returns a pod that does not work.
func (m team) standby() string {
	m.t.Helper()
	leader := m.working().pod
	for _, p := range m.pods("app") {
		if p.Metadata.Name != leader {
			return p.Metadata.Name
		}
	}
	m.t.Fatal("there is no standby")
	return ""
}

func TestChangesOfStandbysCauseNoHandOver(t *testing.T) {
	t.Parallel()
	m := newTeam(t, setup{Tenure: true})
	first := m.working()

	m.deletePod(m.standby())
	m.awaitRollout("app")
	m.expect(first, 0)

	m.kubectl("scale", "deployment/app", "--replicas=4")
	m.awaitRollout("app")
	m.expect(first, 0)

	killed := m.standby()
	m.kill(killed)
	m.await("the killed standby is ready again", func() bool {
		c := m.pod(killed).Status.ContainerStatuses[0]
		return c.RestartCount > 0 && c.Ready
	})
	time.Sleep(settle) // late harm counts too
	m.expect(first, 0)
}

// Each release has its own manifest. Only the name of the image differs from it.
func TestARolloutFromTheLastRelease(t *testing.T) {
	t.Parallel()
	s := newSpace(t)
	deploy := func(tree, image string) {
		dir := t.TempDir()
		testenv.Check(t, os.CopyFS(dir, os.DirFS(filepath.Join(tree, "examples/kubernetes"))))
		kustomization := "resources: [rights.yaml, deployment.yaml]\nimages: [{name: tenure-example, newName: worker, newTag: " + image + "}]\n"
		testenv.Check(t, os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(kustomization), 0o644))
		s.kubectl("apply", "-k", dir)
		s.awaitRollout("worker")
	}
	deploy(filepath.Join(*files, "last"), "last")
	first := s.working()
	deploy(inRepository(t, "."), "new")
	s.expect(first, 1)
	if got := s.working().variant; got == first.variant {
		t.Error("the last release still works")
	}
	t.Logf("no work for %s; %s", seconds(s.work().since(first).pause), load(t))
}

// The first new release is broken, so the old pods need their rights to take the work and the Service back.
func TestARolloutFromTheLastComponent(t *testing.T) {
	t.Parallel()
	m, last := team{newSpace(t), setup{Tenure: true}}, filepath.Join(*files, "last")
	served := func() spell {
		now := m.working()
		m.await("the Service reaches the leader", func() bool { return get("http://"+m.service("app")) == now.pod })
		return now
	}
	// Both containers need the libraries of the last command.
	m.deploy(last, "{name: tenure, newName: worker, newTag: last}", "{name: app, newName: worker, newTag: last}")
	m.awaitRollout("app")
	first := served()

	m.deploy(inRepository(t, "."), "{name: app, newTag: exits}")
	m.awaitSuccessor(first)
	back := served()

	m.deploy(inRepository(t, "."), "{name: app, newTag: next}")
	m.awaitRelease("next")
	m.expect(back, 1)
	t.Logf("no work for %s; %s", seconds(m.work().since(back).pause), load(t))

	if got := m.kubectl("get", "rolebindings", "-o", "jsonpath={..subjects[*].name}"); got != "app-tenure" {
		t.Errorf("the accounts %q have rights, want only app-tenure", got)
	}
	strike(m, m.deletePod)
	m.expect(served(), 0)
}
