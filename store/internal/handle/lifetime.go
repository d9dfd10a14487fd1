package handle

import (
	"database/sql"
	"sync"
	"time"
)

// Lifetimes returns the present values of SetConnMaxLifetime and SetConnMaxIdleTime. Zero means no limit, a nil db, or that this
// version of package sql hides the value.
func Lifetimes(db *sql.DB) (total, idle time.Duration) {
	mu := field[sync.Mutex](db, "mu")
	if mu == nil {
		return 0, 0
	}
	mu.Lock()
	defer mu.Unlock()
	total, _ = Setting[time.Duration](db, "maxLifetime")
	idle, _ = Setting[time.Duration](db, "maxIdleTime")
	return total, idle
}
