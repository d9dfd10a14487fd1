package embedded_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.etcd.io/bbolt"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/embedded"
	"github.com/tenure-go/tenure/internal/testenv"
)

func databaseOf(conf embedded.Config) string { return filepath.Join(conf.Dir, "member", "snap", "db") }

func bytesOf(t *testing.T, file string) []byte {
	t.Helper()
	b, err := os.ReadFile(file)
	testenv.Check(t, err)
	return b
}

func putKey(t *testing.T, client *clientv3.Client, key, value string) (revision int64) {
	t.Helper()
	testenv.Eventually(t, "a write", func() bool {
		res, err := client.Put(t.Context(), key, value)
		if err == nil {
			revision = res.Header.Revision
		}
		return err == nil
	})
	return revision
}

func expectKept(t *testing.T, conf embedded.Config, want string) {
	t.Helper()
	res, err := clientOf(t, conf).Get(t.Context(), "kept")
	if err != nil || len(res.Kvs) != 1 || string(res.Kvs[0].Value) != want {
		t.Errorf("server %s has %v, %v; want %q", conf.Name, res, err, want)
	}
}

// editDatabase changes the database of a stopped server.
func editDatabase(t *testing.T, conf embedded.Config, edit func(*bbolt.Tx) error) {
	t.Helper()
	db, err := bbolt.Open(databaseOf(conf), 0o600, &bbolt.Options{NoFreelistSync: true})
	testenv.Check(t, err)
	testenv.Check(t, errors.Join(db.Update(edit), db.Close()))
}

// keepsBackup fails the test unless write returns the error want, and leaves the file as it is.
func keepsBackup(t *testing.T, file string, want error, write func() error) {
	t.Helper()
	before := bytesOf(t, file)
	if err := write(); !errors.Is(err, want) || !bytes.Equal(before, bytesOf(t, file)) {
		t.Fatalf("got %v, want %v and the same file", err, want)
	}
}

func TestADamagedDatabaseReplacesNoBackup(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	conf := config(t, "a")
	s := start(t, conf)
	client := clientOf(t, conf)
	for i := range 20 {
		putKey(t, client, strconv.Itoa(i), strings.Repeat("x", os.Getpagesize()/4))
	}
	putKey(t, client, "kept", "yes")
	file, _ := backUp(t, conf)
	stop(t, s)
	var root uint64 // a branch
	editDatabase(t, conf, func(tx *bbolt.Tx) error {
		root = uint64(tx.Bucket([]byte("key")).Root())
		return nil
	})
	whole, at := bytesOf(t, databaseOf(conf)), int(root)*os.Getpagesize()
	with := func(offset int, b []byte) []byte {
		return slices.Concat(whole[:at+offset], b, whole[at+offset+len(b):])
	}
	far := []byte{0x3f, 0x3f, 0x3f, 0x3f}
	for name, damaged := range map[string][]byte{
		"empty": nil, "cut": whole[:at], "zeros": with(0, make([]byte, 512)), "a long page": with(12, far), "a far key": with(16, far),
		"a far page": with(24, far), "a cycle": with(24, binary.NativeEndian.AppendUint64(nil, root)),
		"a record": bytes.ReplaceAll(whole, []byte("\x04kept"), []byte("\x7fkept")),
	} {
		t.Log(name)
		testenv.Check(t, os.WriteFile(databaseOf(conf), damaged, 0o600))
		keepsBackup(t, file, embedded.ErrDamaged, func() error { return embedded.BackupDir(t.Context(), conf.Dir, file) })

		// Other tools give such a database a checksum.
		sum, bad := sha256.Sum256(damaged), filepath.Join(t.TempDir(), "bad")
		testenv.Check(t, os.WriteFile(bad, slices.Concat(damaged, sum[:]), 0o600))
		if err := embedded.Restore(t.Context(), config(t, "a"), bad); !errors.Is(err, embedded.ErrDamaged) {
			t.Errorf("the restore: %v", err)
		}
	}
	start(t, restored(t, file, conf)[0])
	expectKept(t, conf, "yes")
}

func TestARunningServerWithDamageReplacesNoBackup(t *testing.T) {
	t.Parallel()
	conf := config(t, "a")
	start(t, conf)
	client := clientOf(t, conf)
	putKey(t, client, "kept", "yes")
	file, _ := backUp(t, conf)
	db, err := os.OpenFile(databaseOf(conf), os.O_WRONLY, 0)
	testenv.Check(t, err)
	_, err = db.Write(bytes.ReplaceAll(bytesOf(t, db.Name()), []byte("\x04kept"), []byte("\x7fkept")))
	testenv.Check(t, errors.Join(err, db.Close()))
	keepsBackup(t, file, embedded.ErrDamaged, func() error {
		_, err := embedded.Backup(t.Context(), client, file, nil)
		return err
	})
}

func TestWholeButWorseDataReplaceNoBackup(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	conf, emptied := config(t, "a"), config(t, "a")
	s := start(t, conf)
	lead(t, s)
	file, _ := backUp(t, conf)
	stop(t, s)
	stop(t, start(t, emptied))
	testenv.Check(t, embedded.BackupDir(t.Context(), conf.Dir, file))
	editDatabase(t, conf, func(tx *bbolt.Tx) error { return tx.Bucket([]byte("auth")).Put([]byte("authEnabled"), []byte{1}) })
	for _, dir := range []string{emptied.Dir, conf.Dir} {
		keepsBackup(t, file, embedded.ErrInUse, func() error { return embedded.BackupDir(t.Context(), dir, file) })
		testenv.Check(t, embedded.BackupDir(t.Context(), dir, filepath.Join(t.TempDir(), "another")))
	}
}
