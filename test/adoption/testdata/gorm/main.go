package main

import (
	"context"
	"log"
	"os"
	"strings"

	"gorm.io/driver/postgres"
	"gorm.io/gorm"
)

func main() {
	address, _, _ := strings.Cut(os.Args[1], "?")
	orm, err := gorm.Open(postgres.Open(address))
	if err != nil {
		log.Fatal(err)
	}
	db, err := orm.DB()
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(lead(context.Background(), db))
}
