//go:build unix

package pgstore

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

func TestADistantRenewalTakesOneWriteAlong(t *testing.T) {
	t.Parallel()
	st := open(t, newDatabase(t), Options{})
	must(t, st.call(t.Context(), nothing, "CREATE TABLE seen (n int UNIQUE)"))
	renewal := fmt.Sprintf("SELECT pg_sleep(%g / $1::bigint)", distant.Seconds())
	renew := func() {
		t.Helper()
		// The slow answer keeps the server distant for the next call.
		must(t, st.callLeading(t.Context(), nothing, renewal, int64(1)))
	}
	var n int
	first := queued(t, st, false, firstRow(&n), "INSERT INTO seen VALUES (1) RETURNING n")
	second := queued(t, st, false, nothing, "INSERT INTO seen VALUES (1)")
	third := queued(t, st, false, nothing, "INSERT INTO seen VALUES (3)")
	other, same := queued(t, st, false, nothing, renewal), queued(t, st, false, nothing, renewal)
	other.leads, other.args, same.leads, same.args = true, []any{int64(1000)}, true, []any{int64(1)}
	carried := func(r *request) bool { return errors.Is(r.waiting.Err(), context.Canceled) }
	for i := 0; !carried(first); i++ { // the first answer is from a near server, and one counts only once its connection is released
		if i == 20 {
			t.Fatal("no renewal has taken a write along")
		}
		renew()
	}
	if carried(second) {
		t.Error("one renewal has taken two writes along")
	}
	if !carried(same) || carried(other) {
		t.Errorf("a renewal has taken the next of its own lease along: %v; that of another lease: %v", carried(same), carried(other))
	}
	for !carried(second) {
		renew()
	}
	if err := sendQueued(t, st, first); err != nil || n != 1 {
		t.Errorf("the passenger has returned %d, %v", n, err)
	}
	if err := sendQueued(t, st, second); !pgerr.HasCode(err, "23505") {
		t.Errorf("a passenger that the server refuses has returned %v", err)
	}
	must(t, sendQueued(t, st, third))
}
