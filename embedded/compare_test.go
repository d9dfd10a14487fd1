package embedded_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/tenure-go/tenure/embedded"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestServersTellOfDifferentDataUntilARestore(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*testing.T, embedded.Config){
		"another value": func(t *testing.T, c embedded.Config) {
			testenv.Check(t, os.WriteFile(databaseOf(c), bytes.ReplaceAll(bytesOf(t, databaseOf(c)), []byte("right"), []byte("wrong")), 0o600))
		},
		"a lost write": func(t *testing.T, c embedded.Config) {
			editDatabase(t, c, func(tx *bbolt.Tx) error {
				keys := tx.Bucket([]byte("key")).Cursor()
				keys.Last()
				return keys.Delete()
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			confs := trio(t)
			log := logOf(t, &confs[2])
			servers := startAll(t, confs)
			client := clientOf(t, confs[0])
			putKey(t, client, "kept", "right")
			expectKept(t, confs[2], "right")
			file, _ := backUp(t, confs...)
			stop(t, servers[2])
			change(t, confs[2])
			servers[2] = start(t, confs[2])

			awaitLine(t, log, "its data differ")
			testenv.Eventually(t, "the trouble", func() bool {
				c := awaitServers(t, client, "a b c")[2]
				return slices.Equal(c.Differs, []string{"a", "b"}) && hasTrouble(c, "restore")
			})
			keepsBackup(t, file, embedded.ErrInUse, func() error {
				_, err := embedded.Backup(t.Context(), client, file, nil)
				return err
			})

			folder := t.TempDir()
			for i, s := range servers {
				stop(t, s)
				testenv.Check(t, embedded.BackupDir(t.Context(), confs[i].Dir, filepath.Join(folder, s.Name())))
			}
			servers = startAll(t, restored(t, filepath.Join(folder, "a"), confs...))
			expectKept(t, confs[2], "right")
			expectNoDifference(t, servers, func() {})
		})
	}
}

// expectNoDifference repeats work for the time of some comparisons.
func expectNoDifference(t *testing.T, servers []*embedded.Server, work func()) {
	t.Helper()
	began := time.Now()
	testenv.Eventually(t, "some comparisons", func() bool {
		work()
		for _, s := range servers {
			if h := s.Health(t.Context()); len(h.Differs) > 0 {
				t.Fatalf("%+v", h)
			}
		}
		return time.Since(began) > 2*time.Second
	})
}

func TestWritesCompactionsAndALateServerAreNoDifference(t *testing.T) {
	t.Parallel()
	first := config(t, "a")
	start(t, first)
	file, _ := backUp(t, first)
	confs := restored(t, file, trio(t)...) // a restore leaves a record without a key
	servers := startAll(t, confs)
	client := clientOf(t, confs[0])
	work := func() { // an election may fail a request
		revision := putKey(t, client, "key", "value")
		_, _ = client.Delete(t.Context(), "key")
		_, _ = client.Compact(t.Context(), revision+1)
	}
	stop(t, servers[2])
	expectNoDifference(t, servers[:2], work)
	servers[2] = start(t, confs[2])
	expectNoDifference(t, servers, work)
	expectNoDifference(t, servers, func() {})
	_, err := embedded.Backup(t.Context(), client, file, nil)
	testenv.Check(t, err)
}
