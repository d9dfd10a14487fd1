package sqlitestore

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

func TestLocalNamesAFileInTheStateDirectory(t *testing.T) {
	const inHome = "sqlite:/home/u/.local/state/tenure/tenure.db"
	for _, c := range []struct{ url, state, home, want string }{
		{"local", "", "/home/u", inHome},
		{` "local"` + "\r\n", "", "/home/u", inHome},
		{"local", "relative", "/home/u", inHome},
		{"local", "/state", "", "sqlite:/state/tenure/tenure.db"},
		{"local", "", "", ""},
		{"local:other.db", "", "/home/u", ""},
	} {
		t.Setenv("XDG_STATE_HOME", c.state)
		t.Setenv("HOME", c.home)
		if got, err := storeurl.Spell(c.url, Driver()); got != c.want || errors.Is(err, store.ErrInvalid) != (c.want == "") {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestOnlyAWriterCreatesTheLocalDirectory(t *testing.T) {
	state := filepath.Join(t.TempDir(), "state")
	t.Setenv("XDG_STATE_HOME", state)
	for url, how := range map[string]storeurl.Options{"local": {ReadOnly: true}, "sqlite:" + state + "/tenure/other.db": {}} {
		if st, _, err := how.Open(t.Context(), url, Driver()); err == nil {
			_ = st.Close()
		}
		if _, err := os.Stat(state); err == nil {
			t.Fatalf("%s with %+v has created the directory", url, how)
		}
	}
	st, err := OpenURL(t.Context(), "local")
	if err != nil {
		t.Fatal(err)
	}
	if err := st.Close(); err != nil {
		t.Error(err)
	}
}
