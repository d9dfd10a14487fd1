package bench

import (
	"os"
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

func TestThePageHasExactlyTheTablesThatAreMeasured(t *testing.T) {
	names := []string{
		originMarker,
		"ordinary",                                     // test/ordinary
		"ordinary-recipes",                             // test/interop
		"ordinary-address", "ordinary-units", "podman", // test/hosts
		"ordinary-pods", "service-pods", // test/pods
		"promotions", // cmd/tenure/test
	}
	for _, p := range parts {
		names = append(names, p.name)
	}
	page, err := os.ReadFile(manual)
	testenv.Check(t, err)
	for _, name := range names {
		if _, err := measured.Replace(string(page), name, ""); err != nil {
			t.Errorf("%s: %v", manual, err)
		}
	}
	if n := measured.Count(string(page)); n != len(names) {
		t.Errorf("%s has %d tables, and %d are measured", manual, n, len(names))
	}
}
