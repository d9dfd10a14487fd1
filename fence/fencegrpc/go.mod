module github.com/tenure-go/tenure/fence/fencegrpc

go 1.27.0

// As old as that of store/etcdstore, for programs that embed an etcd server.
require (
	github.com/tenure-go/tenure v0.0.0-20270110022641-a618358ef55f
	google.golang.org/grpc v1.59.0
	google.golang.org/protobuf v1.33.0
)

require (
	github.com/golang/protobuf v1.5.3 // indirect
	golang.org/x/net v0.14.0 // indirect
	golang.org/x/sys v0.11.0 // indirect
	golang.org/x/text v0.12.0 // indirect
	google.golang.org/genproto/googleapis/rpc v0.0.0-20230822172742-b8732ec3820d // indirect
)
