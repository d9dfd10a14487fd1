package cli

import (
	"strconv"
	"strings"
	"testing"
	"unicode"

	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/format/name"
)

// FuzzNames checks that the command and the library refuse the same names.
func FuzzNames(f *testing.F) {
	for _, text := range []string{"nightly", "", "a b", "\"quoted\"", "é\u200b", "\xff", "\x00", "-n", strings.Repeat("x", 1025), "\u2028"} {
		f.Add(text, "a")
	}
	f.Fuzz(func(t *testing.T, text, other string) {
		if !strings.Contains(text, "\x00") { // an argument cannot contain one
			for what, limit := range map[string]int{"name": cluster.MaxName, "key": cluster.MaxKey} {
				if here, there := CheckText(what, text, 1, limit), name.Check(what, text, limit); (here == nil) != (there == nil) {
					t.Errorf("%q: the command says %v, the library %v", text, here, there)
				}
			}
			if here, there := CheckName("name", text), name.Check("name", text, 1<<10); (here == nil) != (there == nil) {
				t.Errorf("%q: the command says %v, the library %v", text, here, there)
			}
		}
		shown := Plain(text)
		if shown == "" || strings.ContainsFunc(shown, func(r rune) bool { return !unicode.IsPrint(r) }) {
			t.Errorf("%q is shown as %q", text, shown)
		}
		if (shown == Plain(other)) != (text == other) {
			t.Errorf("%q and %q are shown as %q and %q", text, other, shown, Plain(other))
		}
		if shown != text {
			if back, err := strconv.Unquote(shown); err != nil || back != text {
				t.Errorf("%q is shown as %s, which is %q, %v", text, shown, back, err)
			}
		}
		if stores.Typeable(text, "") && (shown != text || strings.ContainsAny(text, " \t\n$`\\\"'()<>|&;*?[]{}!#~")) {
			t.Errorf("%q is suggested to a shell", text)
		}
	})
}
