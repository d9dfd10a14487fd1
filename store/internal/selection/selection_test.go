package selection_test

import (
	"strings"
	"testing"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/selection"
)

// FuzzPrefix holds the end of a range against what it is the end of.
func FuzzPrefix(f *testing.F) {
	f.Add("leaders/", "leaders/n")
	f.Add("a\xff", "b")
	f.Add("\xff\xff", "\xff\xff\xff")
	f.Add("", "x")
	f.Fuzz(func(t *testing.T, prefix, key string) {
		end := selection.Successor(prefix)
		within := key >= prefix && (end == "" || key < end)
		if within != strings.HasPrefix(key, prefix) {
			t.Errorf("%q and prefix %q: within %v; the range ends at %q", key, prefix, within, end)
		}
		for _, q := range []store.Query{store.Keys("z", prefix), store.Prefix("z", prefix), {Keys: []string{key}, Prefixes: []string{prefix}}} {
			if got := selection.Matcher(q)(key); got != q.Selects(key) {
				t.Errorf("%q matches %q: %v", key, q, got)
			}
		}
		keys, prefixes := selection.Reduce(store.Query{Keys: []string{key, key, prefix}, Prefixes: []string{prefix, prefix, prefix + key}})
		if len(prefixes) != 1 || prefixes[0] != prefix || (len(keys) == 0) != strings.HasPrefix(key, prefix) {
			t.Errorf("%q and %q: reduced to keys %q, prefixes %q", key, prefix, keys, prefixes)
		}
	})
}
