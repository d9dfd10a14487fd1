package drill

import (
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// The shipped files, in the folder promtrace.
const (
	configFile   = "prometheus.yml"
	rulesFile    = "tenure-rules.yml"
	optionalFile = "tenure-optional-rules.yml"
)

type prometheus struct {
	t   *testing.T
	url string
}

func shipped(t *testing.T, file string) string { return testenv.ReadRepository(t, "promtrace/"+file) }

// startPrometheus makes only the edits that the guide asks for: the targets, the optional rules, and the limit of a pause.
func startPrometheus(t *testing.T, targets []string) *prometheus {
	config := edit(t, shipped(t, configFile), `targets: \[.*\]`, `targets: ["`+strings.Join(targets, `", "`)+`"]`)
	dir, address := t.TempDir(), testenv.Addresses(t, 1)[0]
	for file, text := range map[string]string{
		configFile:   edit(t, config, rulesFile, rulesFile+", "+optionalFile),
		rulesFile:    shipped(t, rulesFile),
		optionalFile: edit(t, shipped(t, optionalFile), `4 \* 3600`, "8 * 60"),
	} {
		testenv.Check(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
	}
	var out testenv.Output
	cmd := testenv.Command("prometheus", "--config.file", configFile, "--storage.tsdb.path", "data", "--web.listen-address", address)
	cmd.Dir, cmd.Stderr = dir, &out
	// Linux shares the processors evenly among sessions. In the test's session, so many processes would starve the stores.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Env = []string{oneThread}
	out.Await(t, testenv.Run(t, cmd), "Server is ready", 1)
	return &prometheus{t, "http://" + address}
}

// edit replaces the only match of a pattern. So Prometheus never starts with the example's targets.
func edit(t *testing.T, text, pattern, replacement string) string {
	matches := regexp.MustCompile(pattern).FindAllString(text, -1)
	if len(matches) != 1 {
		t.Fatalf("%q must match once in:\n%s", pattern, text)
	}
	return strings.Replace(text, matches[0], replacement, 1)
}

func (p *prometheus) get(path string) string {
	answer, err := testenv.Request{URL: p.url + path}.Do(p.t.Context())
	testenv.Check(p.t, err)
	return answer.Body
}

// query returns one label of each series in the result.
func (p *prometheus) query(expression, label string) (values []string) {
	var answer struct {
		Data struct {
			Result []struct{ Metric map[string]string }
		}
	}
	testenv.Check(p.t, json.Unmarshal([]byte(p.get("/api/v1/query?query="+url.QueryEscape(expression))), &answer))
	for _, series := range answer.Data.Result {
		values = append(values, series.Metric[label])
	}
	return values
}

// checkRules fails if the evaluation of a rule has ever failed, because such a rule is silent.
func (p *prometheus) checkRules() {
	for line := range strings.Lines(p.get("/metrics")) {
		if strings.HasPrefix(line, "prometheus_rule_evaluation_failures_total") && !strings.HasSuffix(line, " 0\n") {
			p.t.Error(line)
		}
	}
}
