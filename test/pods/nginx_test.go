package pods

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// The kubelet stops this image with QUIT. nginx finishes its requests after QUIT, and drops them after TERM.
func TestNginxStopsWithTheSignalOfItsImage(t *testing.T) {
	t.Parallel()
	m := team{newSpace(t), setup{Tenure: true, Nginx: true}}
	m.deploy(inRepository(t, "."))
	url := "http://" + m.service("app")
	var leader, standby string
	awaitNewLeader := func() {
		former := leader
		m.awaitRollout("app")
		m.await("the Service reaches a new leader", func() bool {
			leader = get(url)
			return leader != "" && leader != former
		})
		for _, p := range m.pods("app") {
			if p.Metadata.Name != leader {
				standby = p.Metadata.Name
			}
		}
	}
	stop := func(pod string) {
		if code := m.stopPod(pod); code != 0 {
			t.Errorf("%s has ended with %d; the leader is %s", pod, code, leader)
		}
	}
	transfer := func(pod string) {
		m.kubectl("exec", pod, "-c", "app", "--", "/opt/tenure/tenure", "transfer", "app", "--to", standby, "--yes")
	}
	duringDownload := func(handOver func(pod string)) {
		client := http.Client{Timeout: patience, Transport: visitor.Transport}
		response, err := client.Get(url + "/slow")
		testenv.Check(t, err)
		defer response.Body.Close()
		done := make(chan error, 1)
		go func(body io.Reader) {
			_, err := io.Copy(io.Discard, body)
			done <- err
		}(response.Body)
		handOver(leader)
		if err := <-done; err != nil || response.StatusCode != http.StatusOK {
			t.Errorf("the download from %s has failed: %s, %v", leader, response.Status, err)
		}
		if log := m.logs(leader); !strings.Contains(log, "(SIGQUIT) received") || strings.Contains(log, "(SIGTERM) received") {
			t.Errorf("nginx in %s must get QUIT, and no TERM", leader)
		}
		awaitNewLeader()
	}

	awaitNewLeader()
	stop(standby)
	m.awaitRollout("app")
	duringDownload(stop)
	duringDownload(transfer)
}
