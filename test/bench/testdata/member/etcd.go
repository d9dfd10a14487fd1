//go:build etcd

package main

import (
	"context"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/etcdstore"
)

func open(ctx context.Context, addr string) (store.Store, error) {
	return etcdstore.Open(ctx, etcdstore.Config{Endpoints: []string{addr}})
}
