package ledger

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fake keeps what a test would have failed with.
type fake struct{ errors []string }

func (*fake) Helper() {}

func (f *fake) Errorf(format string, args ...any) {
	f.errors = append(f.errors, fmt.Sprintf(format, args...))
}

func TestCheck(t *testing.T) {
	const listed = "p, func A(int)\np, func B()\np, type T interface { X }\n"
	for what, c := range map[string]struct {
		now    []string
		update bool
		says   []string // one part of each error
		leaves string
	}{
		"the same": {
			now:    []string{"p, type T interface { X }", "p, func B()", "p, func A(int)"},
			leaves: listed,
		},
		"one more": {
			now:    []string{"p, type T interface { X }", "p, func B()", "p, func A(int)", "p, func AB()"},
			says:   []string{"make api\":\n\tp, func AB()"},
			leaves: listed,
		},
		"one more, to be added": {
			now:    []string{"p, type T interface { X }", "p, func B()", "p, func A(int)", "p, func AB()"},
			update: true,
			leaves: "p, func A(int)\np, func AB()\np, func B()\np, type T interface { X }\n",
		},
		"one gone, one changed": {
			now: []string{"p, type T interface { X, Y }", "p, func A(int)"},
			says: []string{
				"api.txt:2: p, func B()\n\tis gone",
				"api.txt:3: p, type T interface { X }\n\tis now: p, type T interface { X, Y }",
				"upgrade step",
			},
			leaves: listed,
		},
		"an update drops what is gone": {
			now:    []string{"p, func A(int)", "p, func B()", "p, func C()"},
			update: true,
			leaves: "p, func A(int)\np, func B()\np, func C()\n",
		},
	} {
		t.Run(what, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "api.txt")
			if err := os.WriteFile(file, []byte(listed), 0o600); err != nil {
				t.Fatal(err)
			}
			var f fake
			Check(&f, file, c.now, c.update)
			if len(f.errors) != len(c.says) {
				t.Fatalf("says %q", f.errors)
			}
			for i, part := range c.says {
				if !strings.Contains(f.errors[i], part) {
					t.Errorf("says %q, want %q", f.errors[i], part)
				}
			}
			if left, err := os.ReadFile(file); string(left) != c.leaves || err != nil {
				t.Errorf("leaves %q, %v", left, err)
			}
		})
	}
}

func TestAFileThatIsMissing(t *testing.T) {
	file := filepath.Join(t.TempDir(), "api.txt")
	var f fake
	if Check(&f, file, []string{"b", "a"}, false); len(f.errors) != 1 || !strings.Contains(f.errors[0], "make api") {
		t.Errorf("says %q", f.errors)
	}
	if Check(t, file, []string{"b", "a"}, true); t.Failed() {
		return
	}
	Check(t, file, []string{"a", "b"}, false)
}
