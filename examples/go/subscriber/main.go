package main

import (
	"context"
	"fmt"
	"log"

	synod "synod.dev/client"
)

func main() {
	ctx := context.Background()
	client, err := synod.New([]string{"http://localhost:8080", "http://localhost:8081"})
	check(err)
	for record, err := range client.Subscribe("purchases", synod.SubscribeOptions{}).Records(ctx) {
		check(err)
		var purchase struct{ Amount int }
		check(record.Decode(&purchase))
		fmt.Println(*record.Key, purchase.Amount)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
