package etcdstore

import (
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

const (
	// The times after which a connection to a silent server is given up.
	keepAliveTime    = 10 * time.Second // the shortest that gRPC accepts
	keepAliveTimeout = 10 * time.Second // gRPC also makes it the limit for lost packets
)

// dial makes a client, and waits for nothing. The client has no user, because it would log in
// for every stream; see login.
func dial(conf Config, secure *security) (*clientv3.Client, error) {
	options := connecting(conf)
	if !secure.plain { // the client applies these options after its own
		options = append(options, grpc.WithTransportCredentials(handshaker{credentials.NewTLS(conf.TLS), secure, conf.presentTLS}))
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints:            conf.Endpoints,
		DialKeepAliveTime:    keepAliveTime,
		DialKeepAliveTimeout: keepAliveTimeout,
		DialOptions:          options,
		MaxUnaryRetries:      1,            // see Store.signed
		Logger:               zap.NewNop(), // errors are returned
	})
	if err != nil {
		return nil, failed(err, "connect")
	}
	return client, nil
}
