module github.com/tenure-go/tenure/store/redisstore

go 1.27.0

require (
	github.com/redis/go-redis/v9 v9.17.2
	github.com/tenure-go/tenure v0.0.0-20270110022641-a618358ef55f
)

require (
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/dgryski/go-rendezvous v0.0.0-20200823014737-9f7001d12a5f // indirect
)
