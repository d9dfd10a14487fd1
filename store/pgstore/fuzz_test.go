//go:build unix

package pgstore

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
	"github.com/tenure-go/tenure/store/storeurl"
)

// FuzzNotifications reads what the server sends, and what anybody else may send to the channel.
func FuzzNotifications(f *testing.F) {
	f.Add("7", []byte("a"), []byte("1"), int64(1), int64(2))
	f.Add("7\n61 0 0 ", []byte{0xff}, []byte{}, int64(0), int64(0))
	f.Add("7\n61 7 0 ?", []byte("?"), []byte("?"), int64(7), int64(0))
	f.Add("-1\n\n", []byte(""), []byte("\n"), int64(-1), int64(-1))
	f.Fuzz(func(t *testing.T, payload string, key, value []byte, created, lease int64) {
		if ch, ok := decode(payload); ok && len(ch.Events) == 0 {
			t.Errorf("%q has no events", payload)
		}
		if created == 0 {
			value, lease = nil, 0
		}
		written := fmt.Sprintf("9\n%s %d %d %s", hex.EncodeToString(key), created, lease, base64.StdEncoding.EncodeToString(value))
		want := store.Changes{Revision: 9, Events: []store.Event{event(9, key, value, created, lease)}}
		if got, ok := decode(written); !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("%q is %+v, want %+v", written, got, want)
		}
	})
}

// FuzzURL gives the parsers a URL whose password is not escaped.
func FuzzURL(f *testing.F) {
	f.Add("", "h/d?schema=a&cacert=ca.pem")
	f.Add("@", "h,i:5/d?hostaddr=::1,::1")
	f.Add("/", "h/d?sslmode=some")
	f.Add("?", "h?synchronous=1")
	f.Fuzz(func(t *testing.T, middle, rest string) {
		const secret = "Sesame"
		url := "postgres://u:" + secret + middle + secret + "@" + rest
		spelled, err := storeurl.Spell(url, Driver())
		if again, _ := storeurl.Spell(spelled, Driver()); err != nil || again != storeurl.Clean(spelled) {
			t.Fatalf("%q is spelled %q, then %q: %v", url, spelled, again, err)
		}
		libpq, _, err := splitPostgres(strings.TrimPrefix(spelled, "postgres:"))
		if err == nil && !dsn.NamesPipe(libpq) && !strings.Contains(libpq, "cert") { // it reads no device
			_, err = dsn.Parse(libpq)
		}
		if err == nil || strings.Contains(rest, secret) || strings.Contains(middle, "=") { // then a piece is a parameter
			return
		}
		if err = withoutPieces(fmt.Errorf("%w: %w", store.ErrInvalid, err), libpq); strings.Contains(err.Error(), secret) {
			t.Errorf("%q: %v", url, err)
		}
	})
}
