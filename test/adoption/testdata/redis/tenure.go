package main

import (
	"context"
	"log"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/redisstore"
)

func lead(ctx context.Context, client redis.UniversalClient) error {
	st, err := redisstore.FromClient(ctx, client, redisstore.Options{Name: "program", AcceptDataLoss: true})
	if err != nil {
		return err
	}
	defer st.Close()
	return tenure.Lead(ctx, st, "work", func(ctx context.Context, _ tenure.Term) error {
		log.Print("the program leads")
		<-ctx.Done()
		return nil
	})
}
