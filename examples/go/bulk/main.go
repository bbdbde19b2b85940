package main

import (
	"context"
	"fmt"
	"log"

	synod "synod.dev/client"
	"synod.dev/client/generated"
)

func main() {
	ctx := context.Background()
	client, err := synod.New([]string{"http://localhost:8080", "http://localhost:8081"})
	check(err)
	check(client.CreateTopic(ctx, "integers", generated.TopicSpec{}))
	records := func(yield func(synod.NewRecord, error) bool) {
		for n := range 10_000 {
			if !yield(synod.JSON(n+1), nil) {
				return
			}
		}
	}
	_, err = client.Ingest(ctx, "integers", records, "first-10000")
	check(err)

	sum := 0
	// By default a batch has up to 500 records (Limit), or what arrived in 200 ms (Wait).
	for batch, err := range client.SubscribeBatches(ctx, "integers", synod.BatchOptions{}) {
		check(err)
		for _, record := range batch.Records {
			var n int
			check(record.Decode(&n))
			sum += n
		}
		fmt.Println("sum", sum) // resume here with BatchOptions{Cursor: batch.Cursor}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
