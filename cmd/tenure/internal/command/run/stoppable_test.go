//go:build unix

package run

import "testing"

func TestUnstoppableCommandIsRefusedInEveryMode(t *testing.T) {
	refuses(t, map[string]string{
		"-- docker run app":                 "--stop-cmd 'docker rm -f NAME'",
		"--slots 2 -- systemctl start app":  "work that systemctl starts",
		"--shards 2 -- ssh host work":       "work that ssh starts",
		"-q -- sh -c 'kubectl exec a -- b'": "work that kubectl starts",
	})
}
