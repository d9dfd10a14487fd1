package main

import (
	"context"
	"log"
	"net/url"
	"os"

	"github.com/redis/go-redis/v9"
)

func main() {
	address, err := url.Parse(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(lead(context.Background(), redis.NewUniversalClient(&redis.UniversalOptions{Addrs: []string{address.Host}})))
}
