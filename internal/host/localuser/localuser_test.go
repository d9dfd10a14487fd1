package localuser

import (
	"bytes"
	"testing"
)

const (
	ends   = "0100007F:9C40 0100007F:094B"
	header = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
	// serverRow is the other end of the same connection.
	serverRow = "   0: 0100007F:094B 0100007F:9C40 01 00000000:00000000 00:00000000 00000000     0        0 4710 1\n"
)

func row(state, user, inode string) string {
	return "   1: " + ends + " " + state + " 00000000:00000000 00:00000000 00000000  " + user + "        0 " + inode + " 1\n"
}

// tableUsers maps tables to the user of the connection, or to -1 if they must not yield one.
var tableUsers = map[string]int{
	header + serverRow + row("01", "1000", "4711"):           1000,
	header + row("01", "0", "4711"):                          0,
	header + row("06", "0", "0") + row("01", "1000", "4711"): 1000, // an earlier connection from the same port
	header + serverRow:                                       -1,
	header + row("05", "0", "0"):                             -1, // closed
	header + row("01", "0", "0"):                             -1, // no process has it
	header + row("01", "x", "4711"):                          -1,
	header + "   1: " + ends + " 01 0\n" + serverRow:         -1,
	"": -1,
}

func TestFind(t *testing.T) {
	for table, want := range tableUsers {
		if uid, ok := find([]byte(table), ends); ok != (want >= 0) || ok && uid != want {
			t.Errorf("got %d, %v, want %d from\n%s", uid, ok, want, table)
		}
	}
}

// FuzzFind checks that a user comes only from the row of the established connection.
func FuzzFind(f *testing.F) {
	for table := range tableUsers {
		f.Add([]byte(table))
	}
	f.Fuzz(func(t *testing.T, table []byte) {
		uid, ok := find(table, ends)
		for line := range bytes.Lines(table) {
			if bytes.Contains(line, []byte(": "+ends+" 01 ")) {
				if alone, found := find(line, ends); found != ok || ok && alone != uid {
					t.Errorf("the table yields %d, %v, but its row yields %d, %v", uid, ok, alone, found)
				}
				return
			}
		}
		if ok {
			t.Errorf("got user %d without a row", uid)
		}
	})
}
