//go:build unix

package clients

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

var peers = flag.String("peers", "", "run TestComparison with the npm packages in this folder")

const comparisonTTL = 2 * time.Second // the shortest lease of etcd

// A row is a way to lead over one store, with its times from an event to the next leader's start.
type row struct {
	store, name, url        string
	probe                   []string
	agent                   bool
	resigns, killed, frozen string
}

func TestComparison(t *testing.T) {
	if *peers == "" {
		t.Skip(`"make benchmarks" runs this test`)
	}
	needCommand(t)
	t.Setenv("NODE_PATH", filepath.Join(*peers, "node_modules"))
	node, library := clientProbes(t, todaysClients)["node"], goProbe(t)
	peer := func(kind, retryMS string) []string { return []string{node[0], "testdata/peer.cjs", kind, retryMS} }

	var rows []*row
	slow := map[string]func(*testing.T){} // these wait for the TTL, so they run side by side at the end
	var redis string
	for _, s := range []struct {
		name string
		kind storeenv.Kind
	}{{"SQLite", storeenv.SQLite}, {"PostgreSQL", storeenv.Postgres}, {"Redis", storeenv.RedisFull}, {"etcd", storeenv.Etcd}} {
		url := storeenv.Own(t, s.kind).URL
		client := &row{name: "Node client of the agent", probe: node, agent: true}
		own := []*row{client, {name: "Go library", probe: library}}
		switch s.kind {
		case storeenv.RedisFull:
			redis = url
			own = append(own, &row{name: "`redlock`", probe: peer("redlock", "0")}, &row{name: "`redlock`, retries every 10 ms", probe: peer("redlock", "10")})
		case storeenv.Etcd:
			own = append(own, &row{name: "`etcd3`", probe: peer("etcd3", "0")})
		}
		bench := &row{store: s.name, name: "Go library, by `tenure bench`"}
		resigning := map[string]func(*testing.T){s.name + " bench": func(t *testing.T) { bench.resigns = benchHandOver(t, url) }}
		for _, r := range own {
			r.store, r.url = s.name, url
			name := r.store + " " + r.name
			n := 15
			if strings.Contains(r.name, "redlock") {
				n = 7 // its turns are longer
			}
			resigning[name] = func(t *testing.T) { r.resigns = r.measure(t, "resigns", n) }
			if r.name == "Go library" {
				continue
			}
			slow[name+" frozen"] = func(t *testing.T) { r.frozen = r.measure(t, "frozen", 3) }
			if !r.agent {
				slow[name+" killed"] = func(t *testing.T) { r.killed = r.measure(t, "killed", 3) }
			}
		}
		together(t, resigning)
		t.Run(s.name+" killed", func(t *testing.T) { client.killed = client.measure(t, "killed", 7) })
		rows = append(rows, slices.Insert(own, 2, bench)...)
	}
	together(t, slow)

	fmt.Printf("Milliseconds until the next leader works, median / longest, with a TTL of %v:\n\n", comparisonTTL)
	fmt.Print("| store | the leader | resigns | is killed | is frozen |\n|---|---|---|---|---|\n")
	for _, r := range rows {
		fmt.Printf("| %s | %s | %s | %s | %s |\n", r.store, r.name, r.resigns, r.killed, r.frozen)
	}
	agentMemory(t, redis)
}

// measure hits the leader n times. Each time includes the pipes to and from the probes.
func (r *row) measure(t *testing.T, event string, n int) string {
	e := &election{t: t, name: fmt.Sprint(event, "-", time.Now().UnixNano()), ttl: comparisonTTL}
	for range 2 {
		e.add(r.name, r.probe, r.url, r.agent)
	}
	pause := 400 * time.Millisecond // for a new process to get in line, or for redlock's pause
	if event == "resigns" && !strings.Contains(r.name, "redlock") {
		pause = 150 * time.Millisecond // as in "tenure bench"
	}
	e.after(0)
	time.Sleep(pause) // a probe does not say when it is in line
	var times []float64
	for i := 0; len(times) < n; i++ {
		if i > 4*n {
			t.Fatalf("the leader has changed only %d times in %d tries", len(times), i)
		}
		time.Sleep(pause + pause*time.Duration(len(times))/time.Duration(2*n)) // varies the moment between two renewals
		tm := e.latest()
		thaw := func() {}
		begin := time.Now()
		switch event {
		case "resigns":
			tm.tell("finish")
		case "killed":
			tm.member.client.Kill()
		case "frozen":
			thaw = e.freeze(tm.member.client)
		}
		if next := e.after(tm.token); next.member != tm.member {
			times = append(times, next.start.Sub(begin).Seconds()*1000)
		}
		if thaw(); event == "frozen" {
			tm.member.client.Kill() // the probes of the peers do not recover from a loss
		}
		e.revive(tm.member)
	}
	slices.Sort(times)
	return figures(times[n/2], times[n-1])
}

func figures(median, longest float64) string {
	if median >= 100 {
		return fmt.Sprintf("%.0f / %.0f", median, longest)
	}
	return fmt.Sprintf("%.1f / %.1f", median, longest)
}

func benchHandOver(t *testing.T, url string) string {
	cmd := testenv.Command(*tenurePath, "bench", "-q", "--json", "--store", url, "--members", "2", "-n", "15", "--fail-overs", "0")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	testenv.Check(t, err)
	var result struct{ HandOver struct{ P50, Max float64 } }
	testenv.Check(t, json.Unmarshal(out, &result))
	return figures(result.HandOver.P50*1000, result.HandOver.Max*1000)
}

// agentMemory prints the resident memory of one agent. Its clients campaign in elections of eight.
func agentMemory(t *testing.T, url string) {
	var stderr testenv.Output
	var readers sync.WaitGroup
	t.Cleanup(readers.Wait) // after the connections are closed
	socket := socketPath(t)
	agent := startAgent(t, *tenurePath, socket, url, 10*time.Second, &stderr)
	fmt.Print("\n| clients of one agent, over Redis | resident memory |\n|---|---|\n")
	clients := 0
	for _, n := range []int{1, 1000} {
		for ; clients < n; clients++ {
			conn, err := net.Dial("unix", socket)
			testenv.Check(t, err)
			testenv.CloseAtEnd(t, conn)
			testenv.Check(t, conn.SetReadDeadline(time.Now().Add(testenv.Patience)))
			_, err = fmt.Fprintf(conn, `{"op":"lead","v":1,"election":"memory-%d"}`+"\n", clients/8)
			testenv.Check(t, err)
			lines := bufio.NewScanner(conn)
			for !strings.Contains(lines.Text(), `"joined"`) {
				if last := lines.Text(); !lines.Scan() {
					t.Fatalf("client %d has not joined: %s %v\n%s", clients+1, last, lines.Err(), &stderr)
				}
			}
			readers.Go(func() {
				for lines.Scan() {
					if strings.Contains(lines.Text(), `"valid"`) {
						time.Sleep(time.Second) // the pause between two asks
					} else if !strings.Contains(lines.Text(), `"elected"`) {
						continue
					}
					_, _ = fmt.Fprintln(conn, `{"op":"ask"}`) // fails only at the end
				}
			})
		}
		time.Sleep(time.Duration(1+3*(n/1000)) * time.Second) // with 1,000 clients, until each has renewed its lease
		out, err := testenv.Command("ps", "-o", "rss=", "-p", strconv.Itoa(agent.Cmd.Process.Pid)).Output()
		testenv.Check(t, err)
		kib, err := strconv.Atoi(strings.TrimSpace(string(out)))
		testenv.Check(t, err)
		fmt.Printf("| %d | %.0f MiB |\n", n, float64(kib)/1024)
	}
}
