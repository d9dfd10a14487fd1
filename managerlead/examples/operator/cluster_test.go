//go:build linux

package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
)

var apiServer = testenv.Shared(kubetest.Start)

// cluster is a namespace with the objects of the manifest. It does the work of the kubelet and of the network plugin: each pod
// is a process in a network namespace, with the settings that the API server has stored.
type cluster struct {
	*testing.T
	admin      client.Client
	namespace  string
	template   corev1.PodSpec
	policy     networkingv1.NetworkPolicy
	kubeconfig string // of the service account

	network *nettest.Network
	api     *nettest.Host
	proxy   *testenv.Proxy // the API server, as the pods see it
	pods    int
	all     []*container
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{T: t, network: nettest.New(t), namespace: "n" + strings.ToLower(rand.Text()), kubeconfig: filepath.Join(t.TempDir(), "config")}
	server := apiServer(t)
	admin, err := client.New(&rest.Config{Host: server.URL, BearerToken: kubetest.Admin, CAFile: server.CA, QPS: -1},
		client.Options{})
	testenv.Check(t, err)
	c.admin = client.WithFieldValidation(client.NewNamespacedClient(admin, c.namespace), metav1.FieldValidationStrict)
	testenv.Check(t, admin.Create(t.Context(), &corev1.Namespace{Name: c.namespace}))
	c.apply("operator.yaml")
	testenv.Check(t, c.admin.Create(t.Context(), &corev1.ConfigMap{Name: "demo", Labels: map[string]string{"stamp": "true"}}))

	var deployment appsv1.Deployment
	testenv.Check(t, c.admin.Get(t.Context(), client.ObjectKey{Name: "operator"}, &deployment))
	testenv.Check(t, c.admin.Get(t.Context(), client.ObjectKey{Name: "operator"}, &c.policy))
	c.template = deployment.Spec.Template.Spec
	var token authenticationv1.TokenRequest
	account := &corev1.ServiceAccount{Namespace: c.namespace, Name: c.template.ServiceAccountName}
	testenv.Check(t, admin.SubResource("token").Create(t.Context(), account, &token))

	c.api, err = c.network.Add("api")
	testenv.Check(t, err)
	c.api.Do(func() { c.proxy, err = testenv.NewProxyAt(c.api.Address, server.URL) })
	testenv.Check(t, err)
	testenv.Check(t, server.ConfigAt(c.proxy.Endpoint, c.kubeconfig, token.Status.Token))
	t.Cleanup(func() {
		c.end()
		_ = c.proxy.Close() // the verdict stands
	})
	return c
}

func (c *cluster) apply(manifest string) {
	text, err := os.ReadFile(manifest)
	testenv.Check(c, err)
	for part := range strings.SplitSeq(string(text), "\n---\n") {
		var object unstructured.Unstructured
		testenv.Check(c, yaml.Unmarshal([]byte(part), &object.Object))
		testenv.Check(c, c.admin.Create(c.Context(), &object))
	}
}

// end kills all containers, and checks that no two have worked at once.
func (c *cluster) end() {
	for _, p := range c.all {
		p.Kill()
	}
	workers := slices.DeleteFunc(slices.Clone(c.all), func(p *container) bool { return !p.hasWorked() })
	slices.SortFunc(workers, func(a, b *container) int { return a.work().first.Compare(b.work().first) })
	for i := 1; i < len(workers); i++ {
		if a, b := workers[i-1].work(), workers[i].work(); !a.last.Before(b.first) || b.token != 0 && b.token <= a.token {
			c.Errorf("%s and %s overlap, or the token has not risen: %+v, %+v", workers[i-1].Name, workers[i].Name, a, b)
		}
	}
	if c.Failed() {
		for _, p := range c.all {
			c.Logf("the log of %s:\n%s", p.Name, &p.log)
		}
	}
}

// pod outlives its containers.
type pod struct {
	*nettest.Host
	volumes string
}

// newPod makes a pod on a node of its own, behind the ports of the NetworkPolicy.
func (c *cluster) newPod() pod {
	c.pods++
	host, err := c.network.Add(fmt.Sprint("pod", c.pods))
	testenv.Check(c, err)
	rules := "add table pod; add chain pod ports { type filter hook input priority 0; policy drop; }; add rule pod ports ct state established accept"
	for _, rule := range c.policy.Spec.Ingress {
		for _, p := range rule.Ports {
			rules += fmt.Sprintf("; add rule pod ports %s dport %s accept", strings.ToLower(string(*p.Protocol)), p.Port)
		}
	}
	rules += "; add rule pod ports iif lo accept" // the kubelet's probes
	if out, err := testenv.Command(append(host.Before(), "nft", rules)...).CombinedOutput(); err != nil {
		c.Fatalf("nft: %v: %s", err, out)
	}
	p := pod{host, c.TempDir()}
	for _, mount := range c.template.Containers[0].VolumeMounts {
		testenv.Check(c, os.MkdirAll(filepath.Join(p.volumes, mount.MountPath), 0o700))
	}
	return p
}

type container struct {
	pod
	*testenv.Process
	out, log testenv.Output
}

// start starts a container. TestMain has the roles.
func (c *cluster) start(p pod, role string) *container {
	spec := c.template.Containers[0]
	cmd := testenv.Command(append(p.Before(), testenv.Self(c, "", spec.Args...).Args...)...)
	cmd.Env = []string{roleEnv + "=" + role, "KUBECONFIG=" + c.kubeconfig, "HOSTNAME=" + p.Name}
	fields := map[string]string{"status.podIP": p.Address, "metadata.namespace": c.namespace}
	for _, v := range spec.Env {
		if v.ValueFrom != nil {
			v.Value = fields[v.ValueFrom.FieldRef.FieldPath]
		} else if filepath.IsAbs(v.Value) {
			v.Value = filepath.Join(p.volumes, v.Value)
		}
		cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
	}
	started := &container{pod: p}
	cmd.Stdout, cmd.Stderr = &started.out, &started.log
	started.Process = testenv.Run(c, cmd)
	c.all = append(c.all, started)
	return started
}

// await waits until a container has logged a text. A busy machine can make a member with peers lose its term, so the end of the
// container counts as late.
func (p *container) await(ctx context.Context, text string) error {
	err := testenv.Poll(ctx, func() (bool, error) { return p.HasEnded() || strings.Contains(p.log.String(), text), nil })
	if err != nil || !strings.Contains(p.log.String(), text) {
		return testenv.Latef("%s has not logged %q: %v\n%s", p.Name, text, err, &p.log)
	}
	return nil
}

// get sends a request from the pod's node.
func (p pod) get(ctx context.Context, port int, path string) (string, error) {
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(_ context.Context, network, address string) (conn net.Conn, err error) {
		p.Do(func() { conn, err = net.DialTimeout(network, address, testenv.Patience) })
		return conn, err
	}}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s:%d%s", p.Address, port, path), nil)
	if err != nil {
		return "", err
	}
	answer, err := transport.RoundTrip(request)
	if err != nil {
		return "", err
	}
	body, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", path, answer.Status)
	}
	return string(body), errors.Join(err, answer.Body.Close())
}

// probe sends the probes of the manifest.
func (c *cluster) probe(p *container) {
	spec := c.template.Containers[0]
	for _, probe := range []*corev1.Probe{spec.LivenessProbe, spec.ReadinessProbe} {
		_, err := p.get(c.Context(), probe.HTTPGet.Port.IntValue(), probe.HTTPGet.Path)
		testenv.Check(c, err)
	}
}

// span is the time in which a container has worked.
type span struct {
	token       int64 // 0 without Tenure
	first, last time.Time
}

func (p *container) hasWorked() bool { return !p.work().first.IsZero() }

func (p *container) work() (s span) {
	for line := range strings.Lines(p.out.String()) {
		var token, at int64
		if _, err := fmt.Sscanf(line, "%d %d works\n", &token, &at); err != nil {
			continue // the last line is incomplete
		}
		s.token, s.last = token, time.Unix(0, at)
		if s.first.IsZero() {
			s.first = s.last
		}
	}
	return s
}
