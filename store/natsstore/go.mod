module github.com/tenure-go/tenure/store/natsstore

go 1.27.0

require (
	github.com/nats-io/nats.go v1.46.1
	github.com/nats-io/nkeys v0.4.11
	github.com/tenure-go/tenure v0.0.0-20270110022641-a618358ef55f
)

require (
	github.com/klauspost/compress v1.18.0 // indirect
	github.com/nats-io/nuid v1.0.1 // indirect
	golang.org/x/crypto v0.37.0 // indirect
	golang.org/x/sys v0.32.0 // indirect
)
