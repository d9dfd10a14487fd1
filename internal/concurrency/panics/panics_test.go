package panics_test

import (
	"bytes"
	"errors"
	"io"
	"runtime"
	"testing"

	"github.com/tenure-go/tenure/internal/concurrency/panics"
)

type panicError struct {
	Value any
	Stack []byte
}

func (*panicError) Error() string { return "panic" }

func TestCatchReturnsTheResultOfAFunctionThatReturns(t *testing.T) {
	for _, want := range []error{nil, io.EOF} {
		if got := panics.Catch[panicError](func() error { return want }); !errors.Is(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func explode() error { panic("boom") }

func TestCatchReturnsAPanicWithItsStack(t *testing.T) {
	err := panics.Catch[panicError](explode)
	if p, ok := errors.AsType[*panicError](err); !ok || p.Value != "boom" || !bytes.Contains(p.Stack, []byte("explode")) {
		t.Errorf("got %#v, want the value and the stack of the panic", err)
	}
}

func TestReportSeesTheEndOfTheGoroutine(t *testing.T) {
	result := make(chan error)
	go panics.Report[panicError](func() error { runtime.Goexit(); return nil }, nil, func(err error) { result <- err })
	err := <-result
	if p, ok := errors.AsType[*panicError](err); !ok || p.Value != nil {
		t.Errorf("got %#v, want an error without a value", err)
	}
}
