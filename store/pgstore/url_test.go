//go:build unix

package pgstore

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
	"github.com/tenure-go/tenure/store/storeurl"
)

func TestURLsOfPostgres(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]struct {
		libpq string
		opts  Options
		says  string
	}{
		"//u@h/d": {libpq: "postgres://u@h/d"},
		"//u@h,i:5/d?sslmode=verify-full&schema=a%20b&synchronous=on": {libpq: "postgres://u@h,i:5/d?sslmode=verify-full", opts: Options{Schema: "a b", Synchronous: true}},
		"//h/d?schema=":           {says: "invalid parameter schema"},
		"//h/d?one_connection=on": {libpq: "postgres://h/d", opts: Options{OneConnection: true}},
		"//h/d?one_connection=1":  {says: "want on or off"},
		"//h/d?synchronous=":      {says: "synchronous=on"},
		"//u:p?w@h/d?schema=a":    {libpq: "postgres://u:p?w@h/d", opts: Options{Schema: "a"}},
		"//h?schema=a@b":          {libpq: "postgres://h", opts: Options{Schema: "a@b"}},
		"//h/d?&synchronous=off&": {libpq: "postgres://h/d", opts: Options{noHint: true}},
		"u@h/d":                   {says: "want postgres://"},
	} {
		libpq, opts, err := splitPostgres(text)
		if want.says != "" {
			if err == nil || !strings.Contains(err.Error(), want.says) {
				t.Errorf("%q: %v, want %q", text, err, want.says)
			}
			continue
		}
		if err != nil || libpq != want.libpq || opts != want.opts {
			t.Errorf("%q: %q, %+v, %v", text, libpq, opts, err)
		}
	}
	if got := storeurl.Redacted("postgres://u:secret@h/d?password=secret&x=1"); strings.Contains(got, "secret") {
		t.Errorf("shown as %q", got)
	}
	here, _ := dsn.SpellURL("postgres://h/d?sslcert=a.pem&sslrootcert=system")
	if !strings.Contains(here, "sslcert=%2F") || !strings.Contains(here, "sslrootcert=system") {
		t.Errorf("elsewhere it is %q", here)
	}
	if got, _ := dsn.SpellURL("postgres://h/d?sslcert=/my%20certs/a+b"); !strings.HasSuffix(got, "=%2Fmy%20certs%2Fa%2Bb") {
		t.Errorf("a space and a plus sign become %q", got)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := OpenURL(ctx, "postgres:u:secret@h/d"); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("without slashes: %v", err)
	}
}
