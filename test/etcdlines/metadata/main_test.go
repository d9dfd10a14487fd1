package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// A process that this test starts runs the program.
const asProgram = "METADATA_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) == "" {
		os.Exit(m.Run())
	}
	main()
}

type process struct {
	*testenv.Process
	address string
}

// startThree starts three processes, whose etcd servers are one cluster.
func startThree(t *testing.T) (all []*process) {
	t.Helper()
	testenv.Slow(t)
	free := testenv.Addresses(t, 9)
	var cluster []string
	for i := range 3 {
		cluster = append(cluster, fmt.Sprintf("meta-%d=http://%s", i, free[i]))
	}
	for i := range 3 {
		dir := t.TempDir()
		peer, client := "http://"+free[i], "http://"+free[3+i]
		config, err := json.Marshal(map[string]any{
			"name": fmt.Sprint("meta-", i), "data-dir": filepath.Join(dir, "data"), "unsafe-no-fsync": true,
			"listen-peer-urls": peer, "initial-advertise-peer-urls": peer, "initial-cluster": strings.Join(cluster, ","),
			"listen-client-urls": client, "advertise-client-urls": client, "log-level": "fatal",
		})
		file := filepath.Join(dir, "etcd.json")
		if err == nil {
			err = os.WriteFile(file, config, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		cmd := testenv.Self(t, asProgram+"=1", file, free[6+i])
		cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
		all = append(all, &process{testenv.Run(t, cmd), free[6+i]})
	}
	return all
}

// ask sends a request to an address, and again until a leader answers. It returns the
// answer, and the address of the leader.
func ask(ctx context.Context, t *testing.T, method, address, shard, body string) (answer, leader string) {
	t.Helper()
	for ctx.Err() == nil {
		req, err := http.NewRequestWithContext(ctx, method, "http://"+address+"/shards/"+shard, bytes.NewReader([]byte(body)))
		if err != nil {
			t.Fatal(err)
		}
		res, err := http.DefaultClient.Do(req)
		if err == nil {
			text, failed := io.ReadAll(res.Body)
			_ = res.Body.Close()
			if res.StatusCode == http.StatusOK && failed == nil {
				return string(text), res.Request.URL.Host
			}
		}
		time.Sleep(50 * time.Millisecond) // as clients do that are told to try again
	}
	t.Fatalf("%s of shard %s: no answer in time", method, shard)
	return "", ""
}

func TestPlacesOutliveTheLeader(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	all := startThree(t)
	const shards = 10
	var first string
	for i := range shards {
		_, first = ask(ctx, t, http.MethodPut, all[i%3].address, fmt.Sprint(i), fmt.Sprint("node-", i))
	}
	var left []*process
	for _, p := range all {
		if p.address == first {
			p.Kill()
		} else {
			left = append(left, p)
		}
	}
	if len(left) != 2 {
		t.Fatalf("the leader at %s is none of the processes", first)
	}
	for i := range shards {
		node, leader := ask(ctx, t, http.MethodGet, left[i%2].address, fmt.Sprint(i), "")
		if node != fmt.Sprint("node-", i) || leader == first {
			t.Errorf("shard %d is on %q, says %s", i, node, leader)
		}
	}
	ask(ctx, t, http.MethodPut, left[0].address, "0", "node-7")
	if node, _ := ask(ctx, t, http.MethodGet, left[1].address, "0", ""); node != "node-7" {
		t.Errorf("after a move the shard is on %q", node)
	}
}
