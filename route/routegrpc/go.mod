module github.com/tenure-go/tenure/route/routegrpc

go 1.27.0

// The oldest version of gRPC that has grpc.NewClient, so that nobody is forced to a newer one.
require (
	github.com/tenure-go/tenure v0.0.0-20270110022641-a618358ef55f
	google.golang.org/grpc v1.63.2
	google.golang.org/protobuf v1.33.0
)

require (
	golang.org/x/net v0.21.0 // indirect
	golang.org/x/sys v0.17.0 // indirect
	golang.org/x/text v0.14.0 // indirect
	google.golang.org/genproto/googleapis/rpc v0.0.0-20240227224415-6ceb2ff114de // indirect
)
