//go:build sqlite

package main

import (
	"context"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/sqlitestore"
)

func open(ctx context.Context, path string) (store.Store, error) {
	return sqlitestore.Open(ctx, path, sqlitestore.Options{})
}
