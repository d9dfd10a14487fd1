package inspect

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestARepeatedOrderKeepsItsTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer func() { _ = st.Close() }()
		_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("control/elections/old", []byte(`{"v":1}`), store.NoLease)}})
		testenv.Check(t, err)
		for _, why := range []string{"first", "second"} {
			time.Sleep(time.Hour) // of virtual time
			testenv.Check(t, tenure.NewView(st, "web").Pause(t.Context(), tenure.Reason{Why: why}))
			testenv.Check(t, tenure.NewView(st, "old").Pause(t.Context(), tenure.Reason{Why: "without a time"}))
			testenv.Check(t, tenure.Drain(t.Context(), st, "a", tenure.Reason{Why: why}))
		}
		var out strings.Builder
		testenv.Check(t, showAll(&cli.Flags{}, printing(t, &out), st, "mem:"))
		expectWords(t, &out, "paused: second (since 2000-01-01 01:00:00Z)", "drained: second (since 2000-01-01 01:00:00Z)", "without a time\n")
		testenv.Check(t, showAll(&cli.Flags{JSON: true}, printing(t, &out), st, "mem:"))
		expectWords(t, &out, `"paused_since":"2000-01-01T01:00:00Z"`)
	})
}

func TestAnEmptyStatusNamesTheStore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer func() { _ = st.Close() }()
		var out strings.Builder
		testenv.Check(t, showAll(&cli.Flags{}, printing(t, &out), st, "postgres://ada:s3cret@db/other"))
		expectWords(t, &out, "@db/other has no election with members, no job and no group", "!s3cret")
		_, err := once.Do(t.Context(), st, "report", once.Every(time.Hour), func(context.Context, once.Run) error { return nil }, once.Options{})
		testenv.Check(t, err)
		testenv.Check(t, showAll(&cli.Flags{}, printing(t, &out), st, "mem:"))
		expectWords(t, &out, `has only 1 idle job; see "tenure jobs"`)
	})
}

func TestAnOutageHasItsCause(t *testing.T) {
	t.Parallel()
	st := memstore.New()
	defer func() { _ = st.Close() }()
	terms := []byte(`{"v":1,"terms":[{"token":1,"member":"a","cause":"command failed: exit code 1"}]}`)
	_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("history/web", terms, store.NoLease)}})
	testenv.Check(t, err)
	var out strings.Builder
	testenv.Check(t, showAll(&cli.Flags{}, printing(t, &out), st, "mem:"))
	expectWords(t, &out, "outage:", "its term ended: command failed: exit code 1")
}
