package fence

import (
	"errors"
	"testing"
)

type sqlStateError string

func (e sqlStateError) Error() string    { return "on port 40001" }
func (e sqlStateError) SQLState() string { return string(e) }

func TestOnlyTheSQLStateMakesADeadlock(t *testing.T) {
	for err, want := range map[error]bool{
		sqlStateError("40001"):                                     true,
		sqlStateError("08006"):                                     false,
		errors.New("Error 1213 (40001): Deadlock found"):           true,
		errors.New("dial tcp 127.0.0.1:40001: connection refused"): false,
	} {
		if isDeadlock(failed(err)) != want {
			t.Errorf("%#v: want %t", err, want)
		}
	}
}
