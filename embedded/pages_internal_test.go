package embedded

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Bbolt agrees with each database that the check of pages accepts.
func FuzzPages(f *testing.F) {
	const size = 1024
	file := filepath.Join(f.TempDir(), "db")
	db, err := bbolt.Open(file, 0o600, &bbolt.Options{PageSize: size, NoFreelistSync: true})
	testenv.Check(f, err)
	err = db.Update(func(tx *bbolt.Tx) error {
		for _, keys := range []byte{1, 100} {
			b, err := tx.CreateBucket([]byte{keys})
			testenv.Check(f, err)
			for key := range keys {
				testenv.Check(f, b.Put([]byte{key}, []byte("value")))
			}
		}
		return nil
	})
	testenv.Check(f, errors.Join(err, db.Close()))
	whole, err := os.ReadFile(file)
	testenv.Check(f, err)
	f.Add(uint16(0), []byte{})
	f.Add(uint16(2*size+10), []byte{0xff})
	f.Fuzz(func(t *testing.T, at uint16, damage []byte) {
		b := bytes.Clone(whole)
		copy(b[2*size+at%(10*size):], damage)
		testenv.Check(t, os.WriteFile(file, b, 0o600))
		db, err := bbolt.Open(file, 0o600, &bbolt.Options{ReadOnly: true})
		testenv.Check(t, err)
		testenv.CloseAtEnd(t, db)
		testenv.Check(t, db.View(func(tx *bbolt.Tx) error {
			c := pageChecker{file: bytes.NewReader(b), size: size, count: uint64(tx.Size() / size), seen: map[uint64]bool{}}
			switch err := c.check(uint64(tx.Cursor().Bucket().Root()), nil, nil, 0); {
			case err == nil:
				return <-tx.Check()
			case bytes.Equal(b, whole):
				return err
			}
			return nil
		}))
	})
}
