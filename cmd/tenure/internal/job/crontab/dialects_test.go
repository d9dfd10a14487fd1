package crontab

import (
	"fmt"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/once"
)

func TestLinesOfOtherCrons(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, want, warning string }{
		{"*/5 * * * * * * echo 5%", "*/5 * * * * * *|echo 5%", ""},
		{"0 3 * * * 2090 a", "0 0 3 * * * 2090|a", ""},
		{"*/5 * * * * * a", "*/5 * * * *|a", `or "*/5 * * * * * *" to begin with seconds`},
		{"30 23 31 * * * a", "30 23 31 * *|a", ""},
		{"0 0 0 * * * * a", "0 0 * * *|a", ""},
		{"0 3 * * sat-sun /5 a", "0 3 * * sat-7|/5 a", ""},
		{"0 0 3 * * 5#2 * a", "0 0 3 * *|5#2 * a", "looks like two more"},
		{"0 0 31 2 * a", "", "never runs"},
		{"0 0 1 1 * 1999 a", "", "never runs again"},
		{`@daily tar cf $(date +%F).tar \%`, "@daily|tar cf $(date +%F).tar %", `write \%`},
		{"@daily curl http://a/b%20c", "@daily|curl http://a/b%20c", `write \%`},
		{"@daily a # tenure: b --retry failed", "@daily|a # tenure: b --retry failed", "end of a line"},
		{"# tenure cron --check tab\n# Tenure runs this\n@daily a # tenure is fine", "@daily|a # tenure is fine", ""},
		{"@daily sync sync a", "@daily|sync sync a", "both a user and a program"},
		{"@daily sync cd /a", "@daily|sync cd /a", "both a user and a program"},
		{"@daily sync /data", "@daily|sync /data", ""},
		{"@daily sync sync a\n@daily root b", "@daily|sync a", ""},
	} {
		table, got := parse(t, c.text), ""
		if len(table.Jobs) > 0 {
			got, _ = once.Describe(table.Jobs[0].Schedule)
			got += "|" + table.Jobs[0].Command
		}
		if got != c.want || (len(table.Idle) == 1) != (c.want == "") || len(table.Warnings) != min(len(c.warning), 1) || !strings.Contains(fmt.Sprint(table.Warnings), c.warning) {
			t.Errorf("%q: got %q, %v; want %q, %q", c.text, got, table.Warnings, c.want, c.warning)
		}
	}
}

func TestTheChoiceForATildeBelongsToTheJob(t *testing.T) {
	t.Parallel()
	chosen := func(text string) string {
		jobs := parse(t, text).Jobs
		text, _ = once.Describe(jobs[len(jobs)-1].Schedule)
		return text
	}
	// Every release must choose these values.
	const line = "~/20 2~5 ~ * mon~fri a"
	for text, want := range map[string]string{line: "14-59/20 4 4 * 1", "A=1\n@daily a\n" + line: "14-59/20 4 4 * 1", "# tenure: b\n" + line + " b": "8-59/20 3 19 * 2"} {
		if got := chosen(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
	seen := map[string]bool{}
	for i := range 50 {
		seen[chosen(fmt.Sprint("10~12 * * * * a ", i))] = true
	}
	if len(seen) != 3 || !seen["10 * * * *"] || !seen["12 * * * *"] {
		t.Errorf("50 jobs got %v", seen)
	}
}

func TestAnUnknownZoneOfTheProcessIsWarnedOf(t *testing.T) {
	for _, zone := range []string{"America/NewYork", "JST-9"} {
		t.Setenv("TZ", zone)
		got := parse(t, "@every 1h a\n@daily b\n@daily c").Warnings
		if len(got) != 1 || got[0].Line != 2 || !strings.Contains(got[0].Text, zone) || len(parse(t, "CRON_TZ=UTC\n@daily a").Warnings) > 0 {
			t.Errorf("TZ=%s: %v", zone, got)
		}
	}
}

func TestIDAndDigest(t *testing.T) {
	t.Parallel()
	last := func(text string) Job { jobs := parse(t, text).Jobs; return jobs[len(jobs)-1] }
	base := last("A=1\nB=2\n@daily a")
	for text, want := range map[string][2]bool{ // whether the ID and the digest stay
		"B=2\nA=0\n@hourly a\nA=1\n@daily a": {true, true}, "A=2\nB=2\n@daily a": {true, false}, "A=1\nB=2\n@hourly a": {false, true},
		"A=1\nB=2\n@daily root a": {false, false}, "A=1\nB=2\n@daily a%b": {false, false}, "A=1\nB=2\n# tenure: a\n@daily a": {false, true},
	} {
		if j := last(text); [2]bool{j.ID == base.ID, j.Digest == base.Digest} != want {
			t.Errorf("%q: %s and %s became %s and %s", text, base.ID, base.Digest, j.ID, j.Digest)
		}
	}
}
