//go:build unix

package redisstore

import (
	"crypto/rand"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/regstore"
)

// The databases of a server share their channels.
func TestAStoreIgnoresTheChangesOfAnotherDatabase(t *testing.T) {
	t.Parallel()
	put := func(t *testing.T, r *registers, name string, old regstore.Version, value []byte) regstore.Version {
		t.Helper()
		version, err := r.Swap(t.Context(), name, old, value)
		testenv.Check(t, err)
		return version
	}
	for name, disturb := range map[string]func(t *testing.T, other *registers){
		"a write": func(t *testing.T, other *registers) {
			put(t, other, regstore.Book, put(t, other, regstore.Book, "", []byte("other")), []byte("other"))
		},
		"a removal": func(t *testing.T, other *registers) {
			put(t, other, regstore.Book, put(t, other, regstore.Book, "", []byte("other")), nil)
		},
		"a message that names no database": func(t *testing.T, other *registers) {
			m, _ := other.link.Current()
			testenv.Check(t, m.Publish(t.Context(), other.key, "2 book 2-ABCDEFGH other").Err())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			key := rand.Text()
			var databases []*registers
			for _, path := range []string{"/0", "/1"} {
				r, err := connect(t.Context(), address(t)+path, Options{Key: key})
				testenv.Check(t, err)
				testenv.CloseAtEnd(t, r)
				databases = append(databases, r)
			}
			own, other := databases[0], databases[1]
			version := put(t, own, regstore.Book, "", []byte("own"))
			testenv.Check(t, own.Changed(t.Context(), regstore.Book, "")) // subscribes
			testenv.Eventually(t, "notifications arrive", func() bool { _, at, _ := own.Peek(regstore.Book); return at == version })

			disturb(t, other)
			// This change has the number of the other database's last one, so the mirror can take only one of them.
			version = put(t, own, regstore.Book, version, []byte("own"))
			testenv.Eventually(t, "the own change has arrived", func() bool { _, at, _ := own.Peek(regstore.Book); return at == version })
		})
	}
}
