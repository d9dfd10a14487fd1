package members_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"text/tabwriter"
)

// row is a situation. Its function knows no kind, and returns the result in a few words.
type row struct {
	name   string
	run    func(*cell) string
	want   string
	except []exception
	alone  bool // it changes the state of the process
}

// exception gives some kinds another result. The cell fails if the exception is no longer true.
type exception struct {
	kinds  string // separated by spaces
	result string
	reason string
}

// expected returns the result for a kind. The reason is empty unless that is an exception.
func (r row) expected(k kind) (result, reason string) {
	for _, e := range r.except {
		if slices.Contains(strings.Fields(e.kinds), k.name) {
			return e.result, e.reason
		}
	}
	return r.want, ""
}

func TestTable(t *testing.T) {
	results := make([][]string, len(rows))
	t.Cleanup(func() {
		if testing.Verbose() {
			fmt.Print(render(kinds, rows, results))
		}
	})
	for i, r := range rows {
		results[i] = make([]string, len(kinds))
		t.Run(r.name, func(t *testing.T) {
			if !r.alone {
				t.Parallel()
			}
			for j, k := range kinds {
				t.Run(k.name, func(t *testing.T) {
					defer func() {
						if t.Failed() {
							results[i][j] = "FAIL " + results[i][j]
						}
					}()
					synctest.Test(t, func(t *testing.T) {
						results[i][j] = r.run(newCell(t, k))
						if want, _ := r.expected(k); results[i][j] != want {
							t.Errorf("got %q, want %q", results[i][j], want)
						}
					})
				})
			}
		})
	}
}

func TestEachExceptionHasKindsAndAReason(t *testing.T) {
	for _, r := range rows {
		for _, e := range r.except {
			if e.kinds == "" || e.reason == "" || e.result == r.want {
				t.Errorf("%s: the exception %+v needs kinds, a reason and another result", r.name, e)
			}
			for name := range strings.FieldsSeq(e.kinds) {
				if !slices.ContainsFunc(kinds, func(k kind) bool { return k.name == name }) {
					t.Errorf("%s: %q is no kind", r.name, name)
				}
			}
		}
	}
}

// render returns the table, with the reasons as footnotes. A cell that has not run shows a dash.
func render(kinds []kind, rows []row, results [][]string) string {
	var cells, out strings.Builder
	var reasons []string
	for _, k := range kinds {
		cells.WriteString("\t" + k.name)
	}
	for i, r := range rows {
		cells.WriteString("\n" + r.name)
		for j, k := range kinds {
			cells.WriteString("\t" + cmp.Or(results[i][j], "-"))
			if _, reason := r.expected(k); reason != "" {
				if !slices.Contains(reasons, reason) {
					reasons = append(reasons, reason)
				}
				fmt.Fprintf(&cells, " [%d]", slices.Index(reasons, reason)+1)
			}
		}
	}
	w := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(w, cells.String()) // a strings.Builder cannot fail
	_ = w.Flush()
	for i, reason := range reasons {
		fmt.Fprintf(&out, "[%d] %s\n", i+1, reason)
	}
	return out.String()
}
