package handle

import (
	"database/sql"
	"database/sql/driver"
	"testing"
	"time"
)

type closable struct {
	driver.Connector
	closed bool
}

func (c *closable) Close() error {
	c.closed = true
	return nil
}

// If a new version of Go fails this test, the stores fall back to the connections of the program's pool.
func TestTheConnectorOfADBIsFoundAndStaysOpen(t *testing.T) {
	given := new(closable)
	db := sql.OpenDB(given)
	defer db.Close()
	found, ok := Connector(db)
	if !ok || found != given {
		t.Fatalf("found %v", found)
	}
	if err := OpenDB(found).Close(); err != nil || given.closed {
		t.Errorf("Close returned %v, and has closed the program's connector: %v", err, given.closed)
	}
}

func TestASettingThatIsMissingOrDiffers(t *testing.T) {
	type settings struct{ n int }
	for _, owner := range []any{nil, 1, new(int), settings{}, (*settings)(nil), &struct{ m int }{}, &struct{ n string }{}} {
		if _, ok := Setting[int](owner, "n"); ok {
			t.Errorf("%#v has the setting", owner)
		}
	}
	if n, ok := Setting[int](&settings{7}, "n"); !ok || n != 7 {
		t.Errorf("got %d, %v", n, ok)
	}
}

func TestTheLifetimesOfADBAreFound(t *testing.T) {
	db := sql.OpenDB(new(closable))
	defer db.Close()
	db.SetConnMaxLifetime(time.Hour)
	db.SetConnMaxIdleTime(time.Minute)
	if total, idle := Lifetimes(db); total != time.Hour || idle != time.Minute {
		t.Errorf("got %v and %v", total, idle)
	}
}
