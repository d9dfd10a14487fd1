package measured

import "testing"

func TestPageWithWrongMarkersIsRefused(t *testing.T) {
	for what, page := range map[string]string{
		"no table":           "<!-- table b -->\n<!-- end -->\n",
		"twice":              "<!-- table a -->\n<!-- end -->\n<!-- table a -->\n<!-- end -->\n",
		"no end":             "<!-- table a -->\nprose\n",
		"the next one's end": "<!-- table a -->\nprose\n<!-- table b -->\n<!-- end -->\n",
	} {
		if got, err := Replace(page, "a", "new\n"); err == nil {
			t.Errorf("%s: got %q, want an error", what, got)
		}
	}
}
