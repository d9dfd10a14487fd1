//go:build unix

package test

import (
	"bufio"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
)

// kubeSidecar runs the agent of the example as a process. A folder stands for the volume, and the test for the program.
func kubeSidecar(t *testing.T, server *kubetest.Server) {
	const space = "sidecar"
	objects := exampleManifests(t, "rights.yaml", "sidecar/deployment.yaml")
	objects.apply(t, server, space)
	pod := objects["Deployment/web"].pod(t)
	w := worldOfPod(t, server, space, pod)
	sidecar, program := pod.Spec.InitContainers[0], pod.Spec.Containers[0]
	if sidecar.RestartPolicy != "Always" || !slices.Equal(sidecar.VolumeMounts, program.VolumeMounts) {
		t.Fatal("the agent must be a native sidecar, and share its volume with the program")
	}
	volume, err := os.MkdirTemp("", "tenure-pod-") //nolint:usetesting // the path of a socket must be short
	testenv.Check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(volume) })
	mounted := func(words ...string) []string {
		for i := range words {
			words[i] = strings.ReplaceAll(words[i], sidecar.VolumeMounts[0].MountPath, volume)
		}
		return words
	}

	agent := w.command(mounted(sidecar.Args...)...).setenv(sidecar.Env[0].Name + "=" + sidecar.Env[0].Value).begin()
	testenv.Eventually(t, "the startup probe succeeds", func() bool {
		return w.do(mounted(sidecar.StartupProbe.Exec.Command[1:]...)...).wait() == 0
	})
	if program.Env[0].Name != "TENURE_AGENT" {
		t.Fatalf("the program's first variable is %s, want TENURE_AGENT", program.Env[0].Name)
	}
	var conn net.Conn
	testenv.Eventually(t, "the agent accepts a connection", func() bool {
		conn, err = net.Dial("unix", mounted(program.Env[0].Value)[0])
		return err == nil
	})
	defer conn.Close()
	testenv.Check(t, conn.SetDeadline(time.Now().Add(testenv.Patience)))
	_, err = io.WriteString(conn, `{"op":"lead","v":1,"election":"scheduler"}`+"\n")
	testenv.Check(t, err)
	for lines := bufio.NewScanner(conn); !strings.Contains(lines.Text(), `"ev":"elected"`); {
		if !lines.Scan() {
			t.Fatalf("the program is not elected: %v\n%s", lines.Err(), agent.stderr.String())
		}
	}
	// The kubelet stops the program first.
	testenv.Check(t, conn.Close())
	agent.signal(syscall.SIGTERM)
	agent.wait()
	agent.expect(0)
}
