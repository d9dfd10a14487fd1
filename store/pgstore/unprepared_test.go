//go:build unix

package pgstore

import "testing"

func TestAStatementIsPreparedOnlyAfterFrequentUse(t *testing.T) {
	t.Parallel()
	st := open(t, newLimited(t, 1).url, Options{})
	for use := range unpreparedUses + 1 {
		var prepared bool
		must(t, st.call(t.Context(), firstRow(&prepared), "SELECT count(*) > 0 FROM pg_prepared_statements"))
		if prepared != (use == unpreparedUses) {
			t.Fatalf("use %d: prepared is %v", use, prepared)
		}
	}
}
