package docs_test

import (
	"context"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/shard"
)

// guide/shards.md quotes this function.

func runShards(ctx context.Context, m *tenure.Member, consume func(context.Context, int, int, tenure.Token) error) error {
	return shard.Run(ctx, m, "orders", shard.Options{Count: 64}, func(ctx context.Context, t *shard.Term) error {
		return consume(ctx, t.Index(), t.Count(), t.Token()) // ctx ends with the term of this shard
	})
}

var _ = runShards
