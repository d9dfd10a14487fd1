package bench

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/measured"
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
	got, err := measured.Replace(before+"old\n"+after, "a", tab.markdown())
	want := before + "| store | time |\n|---|---|\n| SQLite | 5.0 ms |\n\n*Ten times.*\n" + after
	if err != nil || got != want {
		t.Errorf("got %q, %v\nwant %q", got, err, want)
	}
}

func TestATableKeepsItsOriginUntilItIsMeasuredAgain(t *testing.T) {
	page := func(origin, a, b string) string {
		return "<!-- table origin -->\n*" + origin + ".*\n<!-- end -->\n<!-- table a -->\n" + a + "<!-- end -->\n<!-- table b -->\n" + b + "<!-- end -->\n"
	}
	alone := "b\n" + fromOtherRun("Tuesday")
	got, err := beginRun(page("Monday, go1.26", "a\n", alone), "Friday", []part{{name: "a"}, {name: "b"}})
	want := page("Friday", "a\n\n*From another run: Monday, go1.26.*\n", alone)
	if err != nil || got != want {
		t.Errorf("got %q, %v\nwant %q", got, err, want)
	}
}

// The tables of other packages must be on the page that tools/long.mk passes to them.
func TestThePagesHaveExactlyTheTablesThatAreMeasured(t *testing.T) {
	want := map[string][]string{
		manual: {originMarker, "promotions"}, // cmd/tenure/test
		details: {
			originMarker,
			"ordinary",                                     // test/ordinary
			"ordinary-recipes",                             // test/interop
			"ordinary-address", "ordinary-units", "podman", // test/hosts
			"ordinary-pods", "service-pods", // test/pods
		},
	}
	pageOf, err := locate(published, parts)
	testenv.Check(t, err)
	for name, path := range pageOf {
		want[path] = append(want[path], name)
	}
	for path, names := range want {
		page, err := os.ReadFile(path)
		testenv.Check(t, err)
		for _, name := range names {
			if _, err := measured.Replace(string(page), name, ""); err != nil {
				t.Errorf("%s: %v", path, err)
			}
		}
		if n := measured.Count(string(page)); n != len(names) {
			t.Errorf("%s has %d tables, and %d are measured", path, n, len(names))
		}
	}
}

func TestAWholeRunRewritesBothPages(t *testing.T) {
	pages := copyPages(t)
	pageOf, err := locate(pages, parts)
	testenv.Check(t, err)
	testenv.Check(t, beginPages(pages, "Friday", pageOf))
	for _, p := range parts {
		testenv.Check(t, measured.Rewrite(pageOf[p.name], p.name, "new\n"))
	}
	for _, path := range pages {
		page, err := os.ReadFile(path)
		testenv.Check(t, err)
		if text := string(page); !strings.Contains(text, "\n*Friday.*\n") || !strings.Contains(text, "\nnew\n") || strings.Contains(text, otherRun) {
			t.Errorf("want only the new origin and new tables in %s, got:\n%s", path, text)
		}
	}
}

func TestATableMustBeOnExactlyOnePage(t *testing.T) {
	for _, pages := range [][]string{{manual}, {manual, details, details}} {
		if _, err := locate(pages, parts); err == nil {
			t.Errorf("%q: got no error", pages)
		}
	}
}
