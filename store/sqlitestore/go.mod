module github.com/tenure-go/tenure/store/sqlitestore

go 1.27.0

// Before modernc.org/sqlite 1.46.2, processes that write and checkpoint together can corrupt the file. Before 1.48.2, each failed
// attempt to open a file leaks memory, and a store repeats such attempts until one succeeds.
require (
	github.com/fsnotify/fsnotify v1.7.0
	github.com/tenure-go/tenure v0.0.0-20270110022641-a618358ef55f
	golang.org/x/sys v0.42.0
	modernc.org/sqlite v1.48.2
)

require (
	github.com/dustin/go-humanize v1.0.1 // indirect
	github.com/google/uuid v1.6.0 // indirect
	github.com/mattn/go-isatty v0.0.20 // indirect
	github.com/ncruces/go-strftime v1.0.0 // indirect
	github.com/remyoudompheng/bigfft v0.0.0-20230129092748-24d4a6f8daec // indirect
	modernc.org/libc v1.70.0 // indirect
	modernc.org/mathutil v1.7.1 // indirect
	modernc.org/memory v1.11.0 // indirect
)
