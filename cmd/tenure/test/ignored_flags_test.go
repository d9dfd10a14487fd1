//go:build unix

package test

import (
	"cmp"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

var ignoredFlag = regexp.MustCompile(`--([a-z-]+) has no effect `)

// expectIgnored expects one warning for each of these flags, and for no other.
func (p *proc) expectIgnored(flags string) {
	p.t.Helper()
	var got []string
	for _, m := range ignoredFlag.FindAllStringSubmatch(p.stderr.String(), -1) {
		got = append(got, m[1])
	}
	if strings.Join(got, " ") != flags {
		p.t.Errorf("%q warns of %q, want %q; stderr:\n%s", p.cmd.Args[1:], got, flags, p.stderr.String())
	}
}

// Each line runs with TENURE_STORE and CRON_TZ, which a host may set for all commands.
func TestAFlagWithoutAnEffectGetsOneWarning(t *testing.T) {
	t.Parallel()
	const check, restore = "cron crontab --check ", "serve --name a --data data --restore missing "
	for _, c := range []struct {
		line          string
		comment, when string // of the first of two jobs in the crontab
		ignored       string
		says          string
		until         string // the output after which the test stops the command
		code          int
	}{
		{line: "run n -q --wait-timeout 1h --max-stopped 1h --pre-stop true --stop-cmd true --stop-timeout 1m --ttl 1h -- true"},
		{line: "run n -q --wait-timeout 0 -- true", ignored: "wait-timeout"},
		{line: "run n -q --json --slots 1 --wait-timeout 0 -- true", ignored: "wait-timeout", says: `"level":"WARN"`},
		{line: "run n -q --health-cmd true --health-grace 0 -- true", ignored: "health-grace"},
		{line: "run n -q --grace 0 --pre-stop true -- true", ignored: "pre-stop"},
		{line: "run n -q --listen-anywhere -- true", ignored: "listen-anywhere"},
		{line: "run n -q --listen-anywhere --listen 127.0.0.1:0 -- true"},
		{line: "run n -q --shards 2 --stop-cmd none --stop-timeout 1s -- echo works", ignored: "stop-timeout", until: "works"},
		{line: "run n -q --unit app --stop-timeout 10s --max-stopped 1m", ignored: "max-stopped", code: cli.ExitRunFailed},

		{line: "once n -q --every 1w --retries 1 --retry-delay 1s --on-missed true --hook-timeout 1m -- true"},
		{line: "once n -q --every 1w --retries 1 --retry-delay 0 --wait-timeout 0 -- true", ignored: "retry-delay wait-timeout"},
		{line: "once n -q --every 1w --hook-timeout 1m --stop-cmd none --stop-timeout 1s -- true", ignored: "hook-timeout stop-timeout"},
		{line: "once n -q --now --retries 0 -- true"},
		{line: "once n -q --now --retry failed --retries 1 --retry-delay 0 -- true", ignored: "retries retry retry-delay"},
		{line: "once n -q --now --schedule @daily --time-zone UTC -- true", ignored: "schedule time-zone"},
		{line: "once n -q --now --every 1d -- true", ignored: "every"},
		{line: "once n -q --again 2020-01-01 --every 1d --retries 1 --on-missed true -- true", ignored: "on-missed retries"},
		{line: "once n -q --now --in-order -- true", ignored: "in-order"},
		{line: "once n -q --every 1w --in-order --wait-timeout 1h -- true"},

		{line: "cron crontab --name shop -q --retry-delay 1s", comment: "--hook-timeout 1s", ignored: "retry-delay hook-timeout", until: "works"},
		{line: check + "--retry-delay 1s --hook-timeout 1s --stop-timeout 1s", ignored: "hook-timeout retry-delay stop-timeout"},
		{line: check + "--retry-delay 1s --hook-timeout 1s --stop-timeout 1s", comment: "--retry failed --on-failure true --stop-cmd true"},
		{line: check + "--retries 1 --on-failure true --stop-cmd true", comment: "--retry-delay 1s --hook-timeout 1s --stop-timeout 1s"},
		{line: check, comment: "--retry-delay 1s --stop-timeout 1s", ignored: "retry-delay stop-timeout", says: "crontab:1: "},
		{line: check, comment: "--retry lost --retry-delay 1s"},
		{line: check + "--retries 1", comment: "--retry never --retry-delay 1s", ignored: "retry-delay"},
		{line: check, comment: "--retry failed --retry-delay 0 --wait-timeout 0", ignored: "retry-delay wait-timeout"},
		{line: check + "--retries 1 --retry-delay 1s --wait-timeout 1m", comment: "--retry-delay 0 --wait-timeout 0"},
		{line: check + "--in-order --catch-up --wait-timeout 1m", ignored: "catch-up wait-timeout"},
		{line: check + "--in-order --catch-up --wait-timeout 1m", comment: "--in-order=false"},
		{line: check + "--in-order", comment: "--catch-up", ignored: "catch-up"},
		{line: check + "--catch-up --wait-timeout 1m", comment: "--in-order --catch-up=false --wait-timeout 0"},
		{line: check + "--time-zone Asia/Tokyo"},
		{line: check + "--time-zone Asia/Tokyo", when: "@every 1d", ignored: "time-zone"},
		{line: check, comment: "--time-zone Asia/Tokyo", when: "@every 1d", ignored: "time-zone"},
		{line: check, when: "@every 1d"},

		{line: "campaign n --hook-timeout 1m", ignored: "hook-timeout", until: "elected, token"},
		{line: "campaign n --hook-timeout 1m --on-lost true", until: "elected, token"},

		{line: restore + "--listen 127.0.0.1:0 --insecure", code: cli.ExitFailed},
		{line: restore + "--store sqlite:other --listen-anywhere", ignored: "listen-anywhere store", code: cli.ExitFailed},
		{line: restore + "--insecure --client-ca missing --peer-ca missing", ignored: "insecure", code: cli.ExitUsage},
		{line: "servers backup file --data missing --store sqlite:other", ignored: "store", code: cli.ExitFailed},
		{line: "schema postgres"},
		{line: "schema postgres --json --store sqlite:other", ignored: "json store"},
		{line: "ui --no-browser --listen-anywhere", ignored: "listen-anywhere", until: "http://"},
		{line: "wait n --for change --token 0 --timeout 1ms", ignored: "token", code: cli.ExitTimeout},
		{line: "transfer n -y --to a --token 0", ignored: "token", code: cli.ExitNobody},
		{line: "depose n -y --token 0", ignored: "token", code: cli.ExitNobody},
		{line: "move -y --from sqlite:old --to sqlite:new", code: cli.ExitFailed},
		{line: "move -y --from sqlite:old --to sqlite:new --store sqlite:other", ignored: "store", code: cli.ExitFailed},
	} {
		t.Run(c.line+" "+c.comment, func(t *testing.T) {
			t.Parallel()
			if _, err := os.Stat("/run/systemd/system"); err == nil && os.Geteuid() == 0 && strings.Contains(c.line, "--unit") {
				t.Skip("the member would change the units of this host")
			}
			w := newWorld(t)
			w.crontab("# tenure: first "+c.comment, cmp.Or(c.when, "@yearly")+" true", "@every 1s echo works")
			p := w.command(strings.Fields(c.line)...).setenv("CRON_TZ=Europe/Berlin")
			p.cmd.Stdout = &p.stderr
			p.begin()
			if c.until != "" {
				p.stderr.await(p, c.until)
				p.signal(syscall.SIGTERM)
			}
			p.expect(c.code).expectSays(c.says)
			p.expectIgnored(c.ignored)
		})
	}
}
