//go:build unix

package dsn

import (
	"reflect"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store/internal/newer"
)

func FuzzURLParameters(f *testing.F) {
	f.Add("", "ca.pem")
	f.Add("u:p?w@a:1,b/db", "/my certs/a+b&c=%.pem")
	f.Add("h/db?sslrootcert=old&", "")
	f.Add("h?", "@")
	f.Fuzz(func(t *testing.T, rest, file string) {
		address := WithParam("postgres://"+rest, "sslrootcert", file)
		if got := paramsOf(address)["sslrootcert"]; got != file {
			t.Errorf("%q names %q, want %q", address, got, file)
		}
	})
}

// paramsOf and WithParam agree with pgx, which passes unknown settings on to the server.
func FuzzListsOfSettings(f *testing.F) {
	f.Add("", "it's")
	f.Add(`x=1 y = 'a \' x=2'x=3 z=`, `C:\certs\`)
	f.Add(`y=a\ b\`, "")
	if !ParsesAsLibpq {
		f.Skip("make test: it has the newest pgx")
	}
	var only pgconn.ParseConfigOptions
	*newer.Field[[]string](&only, "ConnStringAllowedKeys") = []string{"x", "y", "z"} // none names a file
	f.Fuzz(func(t *testing.T, list, value string) {
		before, err := pgconn.ParseConfigWithOptions(list, only)
		if err != nil || libpqURL.MatchString(list) || strings.Contains(value, "\x00") {
			return
		}
		if got, want := paramsOf(list)["x"], before.RuntimeParams["x"]; got != want {
			t.Errorf("%q has x=%q, want %q", list, got, want)
		}
		before.RuntimeParams["x"] = value
		changed := WithParam(list, "x", value)
		if after, err := pgconn.ParseConfigWithOptions(changed, only); err != nil || !reflect.DeepEqual(after.RuntimeParams, before.RuntimeParams) {
			t.Errorf("%q with x=%q is %q: %v", list, value, changed, err)
		}
	})
}
