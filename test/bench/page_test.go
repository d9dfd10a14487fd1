package bench

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestPageChangesOnlyBetweenTheMarkersOfOneTable(t *testing.T) {
	const before = "# Title\n<!-- table ab -->\nother\n<!-- end -->\nprose\n<!-- table a -->\n"
	const after = "<!-- end -->\nmore\n<!-- table b -->\nlast\n<!-- end -->\n"
	var s sample
	for ms := range 10 {
		s.add(time.Duration(10-ms) * time.Millisecond)
	}
	tab := newTable("Ten times.", "store", "time")
	tab.row("SQLite", s)
	got, err := replace(before+"old\n"+after, "a", tab.markdown("Today"))
	want := before + "| store | time |\n|---|---|\n| SQLite | 5.0 / 9.0 ms |\n\n*Ten times.\nToday.*\n" + after
	if err != nil || got != want {
		t.Errorf("got %q, %v\nwant %q", got, err, want)
	}
}

func TestPageWithWrongMarkersIsRefused(t *testing.T) {
	for what, page := range map[string]string{
		"no table":           "<!-- table b -->\n<!-- end -->\n",
		"twice":              "<!-- table a -->\n<!-- end -->\n<!-- table a -->\n<!-- end -->\n",
		"no end":             "<!-- table a -->\nprose\n",
		"the next one's end": "<!-- table a -->\nprose\n<!-- table b -->\n<!-- end -->\n",
	} {
		if got, err := replace(page, "a", "new\n"); err == nil {
			t.Errorf("%s: got %q, want an error", what, got)
		}
	}
}

func TestPageHasExactlyTheTablesThatAreMeasured(t *testing.T) {
	page, err := os.ReadFile(manual)
	testenv.Check(t, err)
	for _, p := range parts {
		if _, err := replace(string(page), p.name, ""); err != nil {
			t.Error(err)
		}
	}
	if n := strings.Count(string(page), tableBegins); n != len(parts) {
		t.Errorf("the page has %d tables, and %d are measured", n, len(parts))
	}
}
