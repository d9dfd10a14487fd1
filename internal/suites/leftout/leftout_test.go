package leftout

import (
	"errors"
	"fmt"
	"testing"

	"github.com/tenure-go/tenure/store/storetest"
)

type verdict string

func (*verdict) Helper()            {}
func (v *verdict) Error(...any)     { *v = "failed" }
func (v *verdict) Skip(args ...any) { *v = verdict("skipped: " + fmt.Sprint(args...)) }

func TestOnlyAListedCaseMayBeLeftOut(t *testing.T) {
	notExercised := fmt.Errorf("%w: no watches\n\trule: a rule", storetest.ErrNotExercised)
	for _, c := range []struct {
		name string
		err  error
		want verdict
	}{
		{"listed", nil, "passed"},
		{"listed", notExercised, "skipped: not exercised: no watches"},
		{"listed", errors.New("broken"), "failed"},
		{"other", nil, "passed"},
		{"other", notExercised, "failed"},
	} {
		got := verdict("passed")
		Cases{"listed"}.Check(&got, c.name, c.err)
		if got != c.want {
			t.Errorf("%s, %v: got %q, want %q", c.name, c.err, got, c.want)
		}
	}
}
