//go:build unix

package test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/serve"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/internal/status/web"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

// listening are the flags of a member that serves HTTP on a free port.
var listening = []string{"--listen", "127.0.0.1:0"}

// tool prepares a process of another program. The world ends it with the test.
func (w *world) tool(name string, args ...string) *proc {
	w.t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		w.t.Fatal(err)
	}
	p := w.command(args...)
	p.cmd.Path, p.cmd.Args[0] = path, name
	return p
}

// site is the HTTP server of a process.
type site struct {
	t   testing.TB
	url string
}

// site waits until a member reports its address.
func (p *proc) site() site {
	p.t.Helper()
	const says = "listening on "
	p.stderr.await(p, says)
	_, rest, _ := strings.Cut(p.stderr.String(), says)
	url, _, _ := strings.Cut(rest, "\n")
	return site{p.t, url}
}

var client = &http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}

// ask sends a request, and returns the status and the body of the response.
func (s site) ask(method, path string) (int, string) {
	s.t.Helper()
	req, err := http.NewRequest(method, s.url+path, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	resp, err := client.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return resp.StatusCode, string(body)
}

func (s site) status(path string) int {
	s.t.Helper()
	code, _ := s.ask("GET", path)
	return code
}

// read decodes the JSON of a page.
func read[T any](s site, path string) T {
	s.t.Helper()
	code, body := s.ask("GET", path)
	if code != http.StatusOK {
		s.t.Fatalf("%s: %d, %s", path, code, body)
	}
	return decode[T](s.t, body)
}

func (s site) awaitStatus(path string, want int) {
	s.t.Helper()
	testenv.Eventually(s.t, fmt.Sprintf("%d of %s", want, path), func() bool { return s.status(path) == want })
}

// expectClosed fails the test if the port is open.
func (s site) expectClosed() {
	s.t.Helper()
	if conn, err := net.Dial("tcp", strings.TrimPrefix(s.url, "http://")); err == nil {
		_ = conn.Close()
		s.t.Errorf("%s is open", s.url)
	}
}

func args(words ...any) []string {
	var all []string
	for _, w := range words {
		switch w := w.(type) {
		case string:
			all = append(all, w)
		case []string:
			all = append(all, w...)
		}
	}
	return all
}

// A load balancer finds the leader's page on one member of two, and on the other after a
// hand-over. The name of an election may be any text.
func TestCurlFollowsAHandOver(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "curl", "curl")
	w := newWorld(t)
	const name, page = "jobs/größe 7", "/leader/jobs%2Fgr%C3%B6%C3%9Fe%207"
	a := w.lead("a", args(name, listening, "--endpoint", "10.0.0.1:80", forever)...)
	a.stdout.await(a, "works")
	b := w.member("b", args(name, listening, forever)...)
	curl := func(s site) int {
		return w.tool("curl", "-f", "-s", "-o", "/dev/null", s.url+page).begin().wait()
	}
	const refused = 22 // curl -f ends with it if the status is 400 or higher
	siteA, siteB := a.site(), b.site()
	testenv.Eventually(t, "curl -f succeeds on a", func() bool { return curl(siteA) == 0 })
	if got := curl(siteB); got != refused {
		t.Errorf("curl -f of b: exit code %d, want %d", got, refused)
	}
	testenv.Eventually(t, "b names the leader", func() bool {
		_, body := siteB.ask("GET", page)
		return strings.Contains(body, `"leader":"a","endpoint":"10.0.0.1:80"`) && strings.Contains(body, "another member leads")
	})
	for _, method := range []string{"HEAD", "OPTIONS"} {
		for s, want := range map[site]int{siteA: 200, siteB: 503} {
			if code, body := s.ask(method, page); code != want || body != "" {
				t.Errorf("%s: %d, %q; want %d", method, code, body, want)
			}
		}
	}
	if got := siteA.status("/leader/jobs"); got != http.StatusServiceUnavailable {
		t.Errorf("an election in which a does not take part: %d", got)
	}
	w.do("transfer", name, "--to", "b", "--yes").expect(0)
	testenv.Eventually(t, "curl -f succeeds on b", func() bool { return curl(siteB) == 0 })
	if got := curl(siteA); got != refused {
		t.Errorf("curl -f of a, after the hand-over: exit code %d, want %d", got, refused)
	}
	b.signal(syscall.SIGTERM)
	b.expect(128 + 15)
	siteB.expectClosed()
	testenv.Eventually(t, "curl -f succeeds on a again", func() bool { return curl(siteA) == 0 })
	a.signal(syscall.SIGTERM)
	a.expect(128 + 15)
	w.expectEmpty()
}

// Load balancers send nothing to a leader whose hook still runs.
func TestACampaignLeadsForLoadBalancersWhenItsHookHasSucceeded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.start(args("campaign", "n", "--id", "a", listening, "--on-elected", "echo preparing; while ! [ -e go ]; do sleep 0.01; done")...)
	p.stdout.await(p, "preparing")
	s := p.site()
	if code, body := s.ask("GET", "/leader/n"); code != http.StatusServiceUnavailable {
		t.Errorf("while the hook runs: %d, %s", code, body)
	}
	if err := os.WriteFile(w.path("go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.awaitStatus("/leader/n", http.StatusOK)
	w.remove("go") // or the next term may serve before the next request
	w.do("depose", "n", "--yes").expect(0)
	s.awaitStatus("/leader/n", http.StatusServiceUnavailable)
	p.signal(syscall.SIGTERM)
	p.expect(0)
	s.expectClosed()
	w.expectEmpty()
}

func TestPagesOfAMember(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.lead("a", args("n", listening, "--endpoint", "10.0.0.1:80", "--priority", "3", "--heartbeat", "1s", forever)...)
	b := w.member("b", args("n", listening, forever)...)
	s := a.site()
	s.awaitStatus("/leader/n", http.StatusOK)
	for _, path := range []string{"/healthz", "/readyz"} {
		if code, body := s.ask("GET", path); code != http.StatusOK || body != "{\"ok\":true}\n" {
			t.Errorf("%s: %d, %s", path, code, body)
		}
	}
	m := read[web.MemberJSON](s, "/v1/member")
	if len(m.Terms) != 1 || m.Terms[0].Token != w.token("n") || m.Member != "a" || m.Endpoint != "10.0.0.1:80" || m.TTL != "10s" ||
		m.Heartbeat != "1s" || !m.Healthy {
		t.Errorf("member: %+v", m)
	}
	if m := read[web.MemberJSON](b.site(), "/v1/member"); len(m.Terms) != 0 {
		t.Errorf("member: %+v", m)
	}
	// These pages have the output of "tenure status" and "tenure leader".
	for path, command := range map[string][]string{
		"/v1/elections/n":        {"status", "n", "--json"},
		"/v1/elections/n/leader": {"leader", "n", "--json"},
	} {
		testenv.Eventually(t, "the same in "+path, func() bool { // a member may write between the two reads
			_, got := s.ask("GET", path)
			return got == w.do(command...).expect(0).stdout.String()
		})
	}
	want := "{\"elections\":[" + strings.TrimSpace(w.do("status", "--json").expect(0).stdout.String()) + "]}\n"
	if _, got := s.ask("GET", "/v1/elections"); got != want {
		t.Errorf("elections: %s, want %s", got, want)
	}
	testenv.Eventually(t, "the history", func() bool {
		want := "{\"terms\":[" + strings.TrimSpace(w.do("history", "n", "--json").expect(0).stdout.String()) + "]}\n"
		_, got := s.ask("GET", "/v1/elections/n/history")
		return got == want && strings.Contains(got, `"member":"a"`)
	})
	if _, got := s.ask("GET", "/v1/elections/nobody/history"); got != "{\"terms\":[]}\n" {
		t.Errorf("the history of an election that never was: %s", got)
	}
	if code, body := s.ask("GET", "/v1/elections/nobody/leader"); code != http.StatusNotFound || body != "{\"error\":\"the election has no leader\"}\n" {
		t.Errorf("an election without a leader: %d, %s", code, body)
	}
	a.signal(syscall.SIGTERM)
	a.expect(128 + 15)
	s.expectClosed()
}

// The process reports its port, and passes the socket neither to CMD nor to its guard. The guard
// would keep the port open after tenure run was killed.
func TestListenerIsNotInherited(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/proc/self/fd"); err != nil {
		t.Skip("this system does not show the files of a process")
	}
	w := newWorld(t)
	p := w.do(args("run", "n", listening, "--", "sh", "-c", "ls -l /proc/$$/fd /proc/$PPID/fd; echo unix; cat /proc/net/unix")...).expect(0)
	p.site().expectClosed()
	files, unix, _ := strings.Cut(p.stdout.String(), "\nunix\n")
	sockets := regexp.MustCompile(`socket:\[(\d+)\]`).FindAllStringSubmatch(files, -1)
	if strings.Count(files, "/proc/") < 2 || len(sockets) == 0 {
		t.Fatalf("files of CMD and its guard:\n%s", files)
	}
	for _, s := range sockets { // the guard has Unix sockets for its commands and its tripwires
		if !slices.Contains(strings.Fields(unix), s[1]) {
			t.Errorf("%s is not a Unix socket; files of CMD and its guard:\n%s", s[0], files)
		}
	}
	w.expectEmpty()
}

func TestBadListeners(t *testing.T) {
	t.Parallel()
	for address, says := range map[string]string{
		"9100":            `invalid --listen "9100": want HOST:PORT`,
		"localhost":       `invalid --listen "localhost": want HOST:PORT`,
		"localhost:http":  `invalid port "http" in --listen`,
		"localhost:65536": `invalid port "65536" in --listen`,
		"localhost:-1":    `invalid port "-1" in --listen`,
		":9100":           `--listen ":9100" can be reached from other hosts: use 127.0.0.1, or allow it with --listen-anywhere`,
		"0.0.0.0:9100":    "can be reached from other hosts",
		"[::]:9100":       "can be reached from other hosts",
		"192.0.2.1:9100":  "can be reached from other hosts",
		"example.com:80":  "can be reached from other hosts",
	} {
		t.Run(address, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			expectOneError(t, w.refuse("run", "n", "--listen", address, "--", "true").expect(cli.ExitRunFailed).says(""), says)
			expectOneError(t, w.refuse("serve", "--name", "a", "--data", w.path("data"), "--listen", address).expect(cli.ExitUsage).says(""), says)
			if files := w.files(); len(files) > 0 {
				t.Errorf("left %q", files)
			}
		})
	}
}

func TestListenAnywhere(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.lead("a", args("n", "--listen", "0.0.0.0:0", "--listen-anywhere", forever)...)
	_, port, _ := strings.Cut(strings.TrimPrefix(p.site().url, "http://"), "]:")
	s := site{t, "http://127.0.0.1:" + port}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+"/healthz", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Host = "node-1.example" // the name that other hosts use
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Errorf("answered %s", resp.Status)
	}
}

// A member that waits for its ID is healthy, but not ready.
func TestPagesOfAMemberThatWaitsToJoin(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.lead("a", args("n", "--ttl", keptTTL, forever)...)
	a.vanish()
	again := w.start(args("run", "n", "--id", "a", listening, forever)...)
	s := again.site()
	if code, body := s.ask("GET", "/readyz"); code != http.StatusServiceUnavailable || !strings.Contains(body, "has not joined yet") {
		t.Errorf("/readyz: %d, %s", code, body)
	}
	s.awaitStatus("/healthz", http.StatusOK) // once it has found the earlier session
	w.expire("a")
	s.awaitStatus("/readyz", http.StatusOK)
	s.awaitStatus("/leader/n", http.StatusOK)
}

func TestPagesWhileTheStoreIsAway(t *testing.T) {
	t.Parallel()
	c, hosts := startEtcd(t, etcdtest.Options{Members: 1})
	w := newWorldOver(t, t.TempDir(), "etcd://"+hosts)
	a := w.lead("a", args("n", "--ttl", lastingTTL.String(), listening, forever)...) // the session must expire
	s := a.site()
	s.awaitStatus("/leader/n", http.StatusOK)
	server, err := c.Leader(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Stop(); err != nil {
		t.Fatal(err)
	}
	s.awaitStatus("/leader/n", http.StatusServiceUnavailable)
	s.awaitStatus("/healthz", http.StatusServiceUnavailable)
	s.awaitStatus("/livez", http.StatusOK)
	s.awaitStatus("/readyz", http.StatusServiceUnavailable)
	if code, body := s.ask("GET", "/v1/elections"); code < 500 || !strings.Contains(body, `"error"`) {
		t.Errorf("the elections: %d, %s", code, body)
	}
	if _, body := s.ask("GET", "/metrics"); !strings.Contains(body, "\ntenure_session_remaining_seconds{member=\"a\"} 0\n") ||
		!strings.Contains(body, "\ntenure_is_leader{election=\"n\",member=\"a\"} 0\n") {
		t.Errorf("the metrics:\n%s", body)
	}
	if err := server.Cont(); err != nil {
		t.Fatal(err)
	}
	s.awaitStatus("/healthz", http.StatusOK)
	s.awaitStatus("/leader/n", http.StatusOK)
	a.signal(syscall.SIGTERM)
	a.expect(128 + 15)
	s.expectClosed()
}

// renewals returns how often a member has renewed its lease.
func (s site) renewals() (n int) {
	s.t.Helper()
	const name = "\ntenure_renewal_duration_seconds_count{"
	_, metrics := s.ask("GET", "/metrics")
	for rest := metrics; ; {
		_, after, found := strings.Cut(rest, name)
		if !found {
			return n
		}
		line, tail, _ := strings.Cut(after, "\n")
		if labels, count, _ := strings.Cut(line, "} "); strings.Contains(labels, `result="success"`) {
			more, err := strconv.Atoi(count)
			if err != nil {
				s.t.Fatal(err)
			}
			n += more
		}
		rest = "\n" + tail
	}
}

// awaitRenewals waits until a member has renewed its lease twice more: the first renewal may have
// begun before the call.
func (s site) awaitRenewals() {
	s.t.Helper()
	before := s.renewals()
	testenv.Eventually(s.t, "renewals", func() bool { return s.renewals() > before+1 })
}

// Many clients that read pages without a pause do not delay the renewals of the leader's lease.
func TestManyClientsDoNotDelayRenewals(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.lead("a", args("n", "--ttl", lastingTTL.String(), listening, forever)...)
	s := a.site()
	s.awaitStatus("/leader/n", http.StatusOK)
	token := w.token("n")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan int)
	for range 50 {
		go func() {
			n := 0
			for ctx.Err() == nil {
				for _, path := range []string{"/v1/elections", "/metrics", "/leader/n"} {
					req, _ := http.NewRequestWithContext(ctx, http.MethodGet, s.url+path, nil)
					if resp, err := client.Do(req); err == nil {
						_, _ = io.Copy(io.Discard, resp.Body)
						_ = resp.Body.Close()
						n++
					}
				}
			}
			done <- n
		}()
	}
	s.awaitRenewals()
	cancel()
	answers := 0
	for range 50 {
		answers += <-done
	}
	t.Logf("%d answers", answers)
	if got := w.token("n"); got != token || count(a, "lost") > 0 {
		t.Errorf("the term of token %d was lost; now it is %d:\n%s", token, got, a.stderr.String())
	}
}

// promtool finds no fault in the metrics of a leader and of a waiting member.
func TestPromtoolChecksTheMetrics(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "promtool", "prometheus")
	w := newWorld(t)
	a := w.lead("a", args("n", listening, forever)...)
	b := w.member("b", args("n", listening, forever)...)
	a.site().awaitStatus("/leader/n", http.StatusOK)
	for _, p := range []*proc{a, b} {
		_, metrics := p.site().ask("GET", "/metrics")
		for _, want := range []string{"tenure_build_info{", "go_goroutines ", "tenure_renewal_duration_seconds_bucket{"} {
			if !strings.Contains(metrics, "\n"+want) {
				t.Errorf("no %s", want)
			}
		}
		tool := w.tool("promtool", "check", "metrics")
		tool.cmd.Stdin = strings.NewReader(metrics)
		tool.begin().expect(0)
		if out := tool.stdout.String() + tool.stderr.String(); out != "" {
			t.Errorf("promtool says %s", out)
		}
	}
}

// Prometheus scrapes two members, and its queries show the leader.
func TestPrometheusScrapes(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "prometheus", "prometheus")
	w := newWorld(t)
	a := w.lead("a", args("n", listening, "--endpoint", "10.0.0.1:80", forever)...)
	b := w.member("b", args("n", listening, forever)...)
	ports, err := testenv.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	config := fmt.Sprintf("scrape_configs:\n- {job_name: tenure, scrape_interval: 1s, scrape_timeout: 1s, static_configs: [{targets: [%q, %q]}]}\n",
		strings.TrimPrefix(a.site().url, "http://"), strings.TrimPrefix(b.site().url, "http://"))
	if err := os.WriteFile(w.path("prometheus.yml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	p := w.tool("prometheus", "--config.file", w.path("prometheus.yml"), "--storage.tsdb.path", w.path("tsdb"), "--web.listen-address", address).begin()
	p.stderr.await(p, "ready to receive web requests")
	prom := prometheusAPI{site{t, "http://" + address}}
	for query, want := range map[string]string{
		"sum by (member) (tenure_is_leader == 1)":          `{member="a"} 1`,
		`count by (leader, endpoint) (tenure_leader_info)`: `{endpoint="10.0.0.1:80", leader="a"} 2`,
		`count(up == 1)`: `{} 2`,
		`count(tenure_session_remaining_seconds > 0)`:                         `{} 2`,
		`min by (election) (rate(tenure_leaderless_seconds_total[1m])) < 0.5`: `{election="n"}`,
	} {
		testenv.Eventually(t, query+" is "+want, func() bool { return strings.HasPrefix(prom.query(query), want) })
	}
	w.do("transfer", "n", "--to", "b", "--yes").expect(0)
	testenv.Eventually(t, "Prometheus sees the hand-over", func() bool {
		return prom.query("count by (leader) (tenure_leader_info)") == `{leader="b"} 2`
	})
	testenv.Eventually(t, "Prometheus counts it", func() bool {
		return prom.query(`sum by (member) (tenure_terms_ended_total{reason="transferred"} > 0)`) == `{member="a"} 1`
	})
	p.signal(syscall.SIGTERM)
	p.expect(0)
}

type prometheusAPI struct{ site }

// query returns the series that a query finds, with its value. It returns "" unless there is
// exactly one.
func (p prometheusAPI) query(query string) string {
	p.t.Helper()
	_, body := p.ask("GET", "/api/v1/query?query="+url.QueryEscape(query))
	var answer struct {
		Data struct {
			Result []struct {
				Metric map[string]string
				Value  [2]any
			}
		}
	}
	if err := json.Unmarshal([]byte(body), &answer); err != nil {
		p.t.Fatalf("%v: %s", err, body)
	}
	if len(answer.Data.Result) != 1 {
		return ""
	}
	var labels []string
	for name, value := range answer.Data.Result[0].Metric {
		labels = append(labels, fmt.Sprintf("%s=%q", name, value))
	}
	slices.Sort(labels)
	return fmt.Sprintf("{%s} %v", strings.Join(labels, ", "), answer.Data.Result[0].Value[1])
}

func TestPagesOfServers(t *testing.T) {
	t.Parallel()
	s := newServing(t, "a", "b", "c")
	for _, name := range []string{"a", "b", "c"} {
		s.args[name] = append(s.args[name], "--listen", "127.0.0.1:0", "--json")
	}
	a := s.begin("a")
	a.stderr.await(a, "msg=listening")
	_, rest, _ := strings.Cut(a.stderr.String(), "url=")
	page := site{t, strings.TrimSpace(rest[:strings.IndexByte(rest, '\n')])}
	if code, body := page.ask("GET", "/readyz"); code != http.StatusServiceUnavailable || !strings.Contains(body, "does not serve yet") {
		t.Errorf("before it serves: %d, %s", code, body)
	}
	if got := page.status("/healthz"); got != http.StatusOK {
		t.Errorf("before it serves: %d", got)
	}
	s.begin("b")
	s.begin("c")
	a.stdout.await(a, "\n")
	if got := decode[serve.ServingJSON](t, a.stdout.String()); got.Listen != page.url {
		t.Errorf("it printed %+v, and listens on %s", got, page.url)
	}
	page.awaitStatus("/readyz", http.StatusOK)
	s.w.lead("m", args("n", forever)...)
	if got := read[snapshot.LeaderJSON](page, "/v1/elections/n/leader"); got.Leader != "m" {
		t.Errorf("leader: %+v", got)
	}
	if code, body := page.ask("GET", "/leader/n"); code != http.StatusServiceUnavailable || !strings.Contains(body, "is a server") {
		t.Errorf("/leader/n: %d, %s", code, body)
	}
	if got := page.status("/v1/member"); got != http.StatusNotFound {
		t.Errorf("/v1/member: %d", got)
	}
	_, metrics := page.ask("GET", "/metrics")
	for _, want := range []string{"tenure_build_info{", "go_goroutines ", "etcd_server_has_leader 1"} {
		if !strings.Contains(metrics, "\n"+want) {
			t.Errorf("no %s", want)
		}
	}
	s.kill("b", "c") // no majority is left
	page.awaitStatus("/readyz", http.StatusServiceUnavailable)
	if got := page.status("/healthz"); got != http.StatusOK {
		t.Errorf("/healthz of a server without a majority: %d", got)
	}
	a.signal(syscall.SIGTERM)
	a.expect(0)
	page.expectClosed()
}
