//go:build unix

package test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// Users combine a row of docs/guide/ttl.md with a recipe of another page. These tests start each combination. Package run checks the
// figures of the rows, and the recipes with --unit, which need systemd.

// recipe is a command line of the manual, and the settings of its supervisor.
type recipe struct {
	name     string
	args     []string      // without the program and CMD
	crontab  []string      // for tenure cron
	watchdog time.Duration // WatchdogSec=, or 0
	stopTime time.Duration // after which the supervisor kills the member, or 0
	probes   []string      // routes that must succeed
}

// The programs and servers that recipes name do not exist here.
var recipeCommand = regexp.MustCompile(`(--(?:\w+-cmd|on-\w+)) (?:'[^']*'|\S+)`)

func withoutCommands(line string) string { return recipeCommand.ReplaceAllString(line, "$1 true") }

// recipesOf returns the lines of a page that call a command with a CMD. Of lines with the same flags, it returns the first.
func recipesOf(t *testing.T, page, command string) []recipe {
	t.Helper()
	var all []recipe
	for _, line := range testenv.Recipes(t, "docs/guide/"+page+".md", `(?m)(?:^|=|root )tenure (`+command+` [^\n]*?) -- `) {
		r := recipe{name: page, args: testenv.Words(withoutCommands(line))}
		for _, arg := range r.args {
			if strings.HasPrefix(arg, "-") {
				r.name += " " + arg
			}
		}
		byHand := slices.Contains(r.args, "--now") || slices.Contains(r.args, "--again")
		if !byHand && !slices.ContainsFunc(all, func(other recipe) bool { return other.name == r.name }) {
			all = append(all, r)
		}
	}
	return all
}

func recipeOfUnit(t *testing.T, name string) recipe {
	t.Helper()
	s := readService(t, name)
	line, _, _ := strings.Cut(strings.NewReplacer("/etc/tenure/%i/", "", "%i", "app", "%H", "host").Replace(s["ExecStart"]), " -- ")
	return recipe{name: name, args: strings.Fields(line)[1:], watchdog: s.duration(t, "WatchdogSec"), stopTime: s.duration(t, "TimeoutStopSec")}
}

func recipeOfPod(t *testing.T) recipe {
	t.Helper()
	const file = "examples/kubernetes/deployment.yaml"
	line := strings.NewReplacer("$(POD_NAME)", "pod", "$(RELEASE)", "1", "--check-start=20s", "--check-start=1s").Replace(testenv.Recipes(t, file, `args: \[(.*), --, `)[0])
	stopTime, err := time.ParseDuration(testenv.Recipes(t, file, `terminationGracePeriodSeconds: (\d+)`)[0] + "s")
	testenv.Check(t, err)
	return recipe{name: "kubernetes", args: testenv.Words(line), stopTime: stopTime, probes: testenv.Recipes(t, file, `httpGet: \{path: (/\w+)`)}
}

// recipesOfCron gives the options of all jobs in the guides to each way to start tenure cron.
func recipesOfCron(t *testing.T) []recipe {
	t.Helper()
	crontab := []string{"@every 1s echo works"}
	for _, page := range []string{"cron", "units-and-containers"} {
		for _, options := range testenv.Recipes(t, "docs/guide/"+page+".md", `(?m)^# tenure: \S+ (.+)`) {
			crontab = append(crontab, fmt.Sprintf("# tenure: job%d %s", len(crontab), withoutCommands(options)), "0 3 * * * true")
		}
	}
	unit := recipeOfUnit(t, "tenure-cron@.service")
	image := recipe{name: "image", args: testenv.Words(testenv.Recipes(t, "docs/guide/cron.md", `ENTRYPOINT \["tenure", (.*)\]`)[0])}
	image.args[1] = "crontab"
	unit.crontab, image.crontab = crontab, crontab
	return []recipe{unit, image}
}

// lastTime returns the last value of a flag, or 0.
func lastTime(t *testing.T, args []string, flag string) (d time.Duration) {
	t.Helper()
	for _, m := range regexp.MustCompile(flag+`[ =](\S+)`).FindAllStringSubmatch(strings.Join(args, " "), -1) {
		var err error
		d, err = time.ParseDuration(m[1])
		testenv.Check(t, err)
	}
	return d
}

// try starts the recipe with more flags, and waits until its work runs.
func (r recipe) try(t *testing.T, flags []string) {
	t.Helper()
	w, address := newWorld(t), testenv.Addresses(t, 1)[0]
	line := slices.Concat(r.args, flags)
	if slices.Contains(line, "--listen-anywhere") {
		line = append(line, "--listen", address)
	}
	needs := lastTime(t, line, "--grace") + lastTime(t, slices.Concat(line, r.crontab), "--stop-timeout")
	switch line[0] {
	case "cron":
		w.crontab(r.crontab...)
		needs += lastTime(t, line, "--grace")
	case "once":
		line = append(line, "--", "echo", "works")
	default:
		line = append(line, "--", "sh", "-c", "echo works; exec sleep 1000")
	}
	if r.stopTime != 0 && r.stopTime <= needs {
		t.Errorf("the supervisor kills the member after %v, but its stop can take %v", r.stopTime, needs)
	}
	p := w.command(line...)
	if r.watchdog != 0 {
		if len(flags) > 0 {
			var err error
			r.watchdog, err = time.ParseDuration(testenv.Recipes(t, "docs/guide/ttl.md", "`WatchdogSec=(\\w+)`")[0])
			testenv.Check(t, err)
		}
		p.setenv("NOTIFY_SOCKET="+newManager(t).socket, fmt.Sprint("WATCHDOG_USEC=", r.watchdog.Microseconds()))
	}
	p.begin().stdout.await(p, "works\n")
	for _, route := range r.probes {
		testenv.Eventually(t, "success of "+route, func() bool { return probeSucceeds(address, route) })
	}
	p.signal(syscall.SIGTERM)
	p.wait()
	p.expectIgnored("")
}

func TestEachTTLWorksWithEachRecipe(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	commands := slices.Concat(recipesOf(t, "checks", "run"), recipesOf(t, "shards", "run"), []recipe{recipeOfUnit(t, "tenure@.service")})
	containers := recipesOf(t, "units-and-containers", "run")
	for _, r := range commands {
		r.args = append(slices.Clone(r.args), "--stop-cmd", "true")
		containers = append(containers, r)
	}
	for work, recipes := range map[testenv.Work][]recipe{
		testenv.PlainWork:   append(commands, recipeOfPod(t)),
		testenv.StoppedWork: containers,
		testenv.JobWork:     append(recipesOfCron(t), recipesOf(t, "nightly-job", "once")...),
	} {
		rows := testenv.TTLRows(t, work)
		for i, row := range rows {
			for j, r := range recipes {
				t.Run(fmt.Sprint(work, " ", r.name, " ", row.Flags), func(t *testing.T) {
					testenv.Representative(t, j == 0 || j%len(rows) == i) // each row, and each recipe
					t.Parallel()
					r.try(t, row.Flags)
				})
			}
		}
	}
}
