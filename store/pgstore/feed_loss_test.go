//go:build unix

package pgstore

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// After a restore, new commits can pass the old revision before the feed reads the log. The reply to a List is then the only sign of the
// loss.
func TestALossThatOnlyAListHasSeenEndsTheFeed(t *testing.T) {
	t.Parallel()
	for _, opts := range []Options{{}, {ReadOnly: true}} {
		url := newDatabase(t)
		writer := open(t, url, Options{})
		kept := inTables(writer, put(t, writer, "kept"))
		last := inTables(writer, put(t, writer, "lost"))
		db := database{open(t, url, opts)}
		ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
		defer cancel()
		var ended error
		for ch, err := range db.Watch(ctx, "", last) {
			if ended = err; err != nil || ch.Revision != last {
				continue
			}
			exec1(t, url, fmt.Sprintf(`WITH l AS (DELETE FROM tenure.log WHERE revision > %[1]d), e AS (DELETE FROM tenure.entries WHERE modified > %[1]d)
				UPDATE tenure.state SET revision = %[1]d`, kept))
			_, err := db.List(ctx, store.Keys("kept"))
			testenv.Check(t, err)
			administer(t, url, strings.Repeat(`SELECT tenure.commit_1('{}', '{}', '{}', '{f}', ARRAY['new'::bytea], ARRAY[''::bytea], '{0}', '{}');`, 2))
		}
		if ended == nil || !strings.Contains(ended.Error(), errAhead.Error()) {
			t.Errorf("read-only %v: the watch has ended with %v, want %v", opts.ReadOnly, ended, errAhead)
		}
	}
}
