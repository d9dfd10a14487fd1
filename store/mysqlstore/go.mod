module github.com/tenure-go/tenure/store/mysqlstore

go 1.27.0

// Before 1.10.2, a truncated greeting makes the MySQL driver panic, also before TLS (GHSA-9qjq-77h9-895w).
require (
	github.com/go-sql-driver/mysql v1.10.2
	github.com/tenure-go/tenure v0.0.0-20270110022641-a618358ef55f
)

require filippo.io/edwards25519 v1.2.0 // indirect
