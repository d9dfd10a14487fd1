//go:build unix

package test

import (
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// secretRow matches the row of PostgreSQL's log that holds the name of the secret channel, in a dump.
var secretRow = regexp.MustCompile(`(?m)^-1\t([0-9a-f-]+)$`)

// expectOldChannel checks the channels of a PostgreSQL dump's release, after this release has upgraded the tables. Running members of that
// release must still hear of each commit, but the secret in the dump must be useless. psql stands in for such a member.
func (w *world) expectOldChannel(st store.Store, dump []byte) {
	w.t.Helper()
	secret := secretRow.FindSubmatch(dump)
	if secret == nil {
		w.t.Fatal("the dump has no secret channel")
	}
	p := w.shell(`exec "$0" --no-psqlrc --set ON_ERROR_STOP=1 "$1"`)
	p.cmd.Args = append(p.cmd.Args, testenv.Program(w.t, "psql", "postgresql"), w.store)
	input, err := p.cmd.StdinPipe()
	testenv.Check(w.t, err)
	p.begin()
	_, err = fmt.Fprintf(input, "SELECT format('LISTEN %%I; LISTEN tenure', '%s ' || to_regnamespace('tenure')::oid) \\gexec\n", secret[1])
	testenv.Check(w.t, err)
	p.stdout.await(p, "LISTEN")

	const key = "announced on the channel"
	_, err = st.Commit(w.t.Context(), store.Tx{Then: []store.Op{store.Put(key, nil, store.NoLease)}})
	testenv.Check(w.t, err)
	testenv.Eventually(w.t, "the revision on the public channel", func() bool {
		_, err := fmt.Fprintln(input, "SELECT;") // psql prints notifications only after a statement
		testenv.Check(w.t, err)
		return strings.Contains(p.stdout.String(), `notification "tenure"`)
	})
	if strings.Contains(p.stdout.String(), hex.EncodeToString([]byte(key))) {
		w.t.Error("the secret in the dump still opens the channel")
	}
	testenv.Check(w.t, input.Close())
	p.expect(0)
}
