package testenv

import (
	"fmt"
	"runtime"
	"testing"
)

// fake records how a test ended. Like those of a real test, its Skip and Fatalf do not return.
type fake struct {
	testing.TB
	skipped, failed string
	logged          []string
}

func (*fake) Helper() {}

func (f *fake) Failed() bool { return f.failed != "" }

func (f *fake) Logf(format string, args ...any) {
	f.logged = append(f.logged, fmt.Sprintf(format, args...))
}

func (f *fake) Skip(args ...any) {
	f.skipped = fmt.Sprint(args...)
	runtime.Goexit()
}

func (f *fake) Fatalf(format string, args ...any) {
	f.failed = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func skip(store string) *fake {
	f, done := new(fake), make(chan struct{})
	go func() {
		defer close(done)
		Check(f, fmt.Errorf("start: %w", &MissingError{store, "install it"}))
	}()
	<-done
	return f
}

func TestSkipFailsWhereTheStoreIsRequired(t *testing.T) {
	for _, c := range []struct {
		required string
		fails    bool
	}{
		{"", false},
		{"postgres", false},
		{"etcd-old", false},
		{"etcd", true},
		{"ETCD", true},
		{"memory, etcd ,postgres", true},
		{"all", true},
	} {
		t.Run(c.required, func(t *testing.T) {
			t.Setenv(RequireEnv, c.required)
			f := skip("etcd")
			if failed := f.failed != ""; failed != c.fails || failed == (f.skipped != "") {
				t.Errorf("failed: %q, skipped: %q", f.failed, f.skipped)
			}
		})
	}
}

func TestSkipSaysSo(t *testing.T) {
	t.Setenv(RequireEnv, "")
	if got, want := skip("etcd").skipped, "NOT TESTED: etcd is missing: install it"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
