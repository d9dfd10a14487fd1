package crontab

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestNearMissesGetAWarning(t *testing.T) {
	t.Parallel()
	for text, says := range map[string]string{
		"CRONTZ=UTC": "CRON_TZ", "CRON_TIMEZONE=UTC": "CRON_TZ", "cron_tz=UTC": "CRON_TZ",
		"*/90 * * * * x": "60 minutes", "0 1,2-9/36 * * * x": "24 hours", "*/90 * * * * * * x": "60 seconds",
		"# ensure: b\n# note: c\n# tenure: d\n@daily x": "", "CRON_TZ=UTC\nTIMEZONE=UTC": "", "*/60 */24 * * * x": "", "0 */45 * * * * * x": "",
	} {
		if got := parse(t, text).Warnings; len(got) != min(len(says), 1) || !strings.Contains(fmt.Sprint(got), says) {
			t.Errorf("%q: got %v, want %q", text, got, says)
		}
	}
}

// The job would otherwise run without its name, its time limit and its hooks.
func TestAMalformedCommentRefusesTheFile(t *testing.T) {
	t.Parallel()
	for comment, says := range map[string]string{
		"# tenur: b --retry never": `"tenur"`, "#Tenrue : b": `"Tenrue"`, "# tennure: b": `"tennure"`,
		"# tenure b --retry failed": "with the colon", "# tenure --catch-up": "with the colon", "# tenure backup": "with the colon",
	} {
		_, err := Parse("tab", []byte("MAILTO=ops\n"+comment+"\n@daily x"), settings())
		if _, refused := errors.AsType[*RefusedError](err); !refused || !strings.Contains(err.Error(), "tab:2: ") || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: got %v, want a refusal of line 2 with %s", comment, err, says)
		}
		if table, err := Parse("tab", []byte(comment+"\n\n@daily x"), settings()); err != nil || len(table.Warnings) != 1 {
			t.Errorf("%q as a heading: got %+v, %v, want a warning", comment, table, err)
		}
	}
}

func TestCommentDropsNoValue(t *testing.T) {
	t.Parallel()
	for options, says := range map[string]string{
		"--overlap false":                        "--overlap takes no separate value",
		"--retries 1 --retries 2":                "--retries is given twice",
		"--time-zone ''":                         "--time-zone is empty",
		"--on-failure --catch-up":                "--on-failure has no value",
		"--grace " + strings.Repeat("x", 10_000): "bytes ...]",
	} {
		if _, err := Parse("tab", []byte("# tenure: "+options+"\n@daily x"), settings()); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%.40q: got %.200v, want %q", options, err, says)
		}
	}
	if j := parse(t, "# tenure: --retries 010 --on-failure ''\n@daily x").Jobs[0]; j.Retries != 10 {
		t.Errorf("got %d retries, want 10", j.Retries)
	}
}
