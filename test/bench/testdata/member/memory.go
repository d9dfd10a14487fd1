//go:build memory

package main

import (
	"context"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

func open(context.Context, string) (store.Store, error) {
	return memstore.New(), nil
}
